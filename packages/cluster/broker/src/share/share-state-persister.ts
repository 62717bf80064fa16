import type {
  ReadShareGroupStateRequest,
  ReadShareGroupStateResponse,
  WriteShareGroupStateRequest,
  WriteShareGroupStateResponse,
} from '@ottla/protocol'

/** A partition leader's interface to the share coordinator. Each request covers one partition. Never rejects. */
export interface ShareStatePersister {
  read(request: ReadShareGroupStateRequest): Promise<ReadShareGroupStateResponse>
  write(request: WriteShareGroupStateRequest): Promise<WriteShareGroupStateResponse>
}
