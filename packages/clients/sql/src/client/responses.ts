/** Schemas for a SQL server's responses. Those of unions and large types check only the fields that identify them. */
import type { ResponseSchema } from '@ottla/http-client'
import * as v from 'valibot'
import type { Source } from '../catalog/source.ts'
import type { Entity, QueryEvent, ServerInfo } from './entities.ts'

const identifiedBy = <T>(schema: v.GenericSchema): v.GenericSchema<T> => v.custom<T>((value) => v.is(schema, value))
const columns = v.array(v.object({ name: v.string() }))

export const InfoResponse: ResponseSchema<{ KsqlServerInfo: ServerInfo }> = v.object({
  KsqlServerInfo: identifiedBy<ServerInfo>(v.object({ kafkaClusterId: v.string(), ksqlServiceId: v.string() })),
})

export const SourcesResponse: ResponseSchema<Source[]> = v.array(
  identifiedBy<Source>(v.object({ name: v.string(), topic: v.string(), columns })),
)

export const StatementsResponse: ResponseSchema<Entity[]> = v.array(
  identifiedBy<Entity>(v.object({ '@type': v.string(), statementText: v.string() })),
)

export const CaughtUpResponse: ResponseSchema<{ isCaughtUp: boolean }> = v.object({ isCaughtUp: v.boolean() })

export const EventLine: ResponseSchema<QueryEvent> = identifiedBy<QueryEvent>(
  v.variant('type', [
    v.object({ type: v.literal('columns'), columns }),
    v.object({ type: v.picklist(['rows', 'table']), rows: v.array(v.object({})) }),
    v.object({ type: v.literal('caught up'), topic: v.string() }),
    v.object({ type: v.literal('note'), message: v.string() }),
  ]),
)

export const ErrorResponse: ResponseSchema<{ error_code: number; message: string; offset?: number | null }> = v.object({
  error_code: v.number(),
  message: v.string(),
  offset: v.exactOptional(v.nullable(v.number())),
})
