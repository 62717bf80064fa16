/** Routes for dead letter topics. */

import { jsonObject, validateInput } from '@ottla/http'
import * as v from 'valibot'
import { openDeadLetterSource } from '../failures/read.ts'
import { planRedrive, type RedriveRequest, redrive } from '../failures/redrive.ts'
import { authorizeTopic } from '../http/authorize.ts'
import { flagField, optionalInteger, optionalString } from '../http/fields.ts'
import type { Call, Route } from '../http/route.ts'
import type { Failures, TopicReaders } from '../record-types.ts'
import { UNMASK_PARAMETER } from '../records/unmask.ts'

const RedriveBody = jsonObject({
  only: v.nullish(jsonObject({ group: optionalString, origin: optionalString, reason: optionalString }), null),
  toOriginal: optionalString,
  perSecond: optionalInteger,
  delete: flagField,
})

export const failureRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/topics/{topic}/failures',
    permission: 'read',
    summary: 'The failure reasons and pending counts of a dead letter topic',
    query: UNMASK_PARAMETER,
    responseType: 'Failures',
    run: async (call): Promise<Failures> => {
      const options = { source: await openDeadLetterSource(call, { isCopying: false }), signal: call.signal }
      return { reasons: await call.kafka.admin().deadLetters.summarize(call.path['topic']!, options) }
    },
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/readers',
    permission: 'read',
    summary: 'The groups that would receive a record again if it is redriven to this original topic',
    responseType: 'TopicReaders',
    run: async ({ kafka, path, signal }): Promise<TopicReaders> => ({
      groups: await kafka.admin().deadLetters.groupsOf(path['topic']!, { signal }),
    }),
  },
  {
    method: 'POST',
    path: '/api/topics/{topic}/redrive',
    permission: 'write',
    summary:
      'Redrives each pending record once, to the group that failed. `only` selects one entry from the failure list. ' +
      'With `toOriginal`, the records of that original topic are written to it instead, and all its groups receive them again. ' +
      'With `delete`, the records are deleted afterwards. Stops when the caller disconnects. Each line reports progress',
    query: UNMASK_PARAMETER,
    responseType: 'RedriveProgress',
    isStream: true,
    body: RedriveBody,
    plan: async (call) => await planRedrive(call, await authorizeRedrive(call)),
    run: async function* (call) {
      yield* redrive(call, await authorizeRedrive(call))
    },
  },
]

async function authorizeRedrive(call: Call): Promise<RedriveRequest> {
  const request = validateInput(RedriveBody, call.body)
  if (request.toOriginal !== null) await authorizeTopic(call, request.toOriginal, 'change')
  return request
}
