import type {
  ReadShareGroupStateRequest,
  ReadShareGroupStateResponse,
  WriteShareGroupStateRequest,
  WriteShareGroupStateResponse,
} from '@ottla/protocol'

/**
 * The share coordinator, as the leader of a partition sees it. The requests are always about one partition. Never
 * rejects.
 */
export interface ShareStatePersister {
  read(request: ReadShareGroupStateRequest): Promise<ReadShareGroupStateResponse>
  write(request: WriteShareGroupStateRequest): Promise<WriteShareGroupStateResponse>
}
