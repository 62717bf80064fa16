/** The calls about dead letter topics. */

import { checked, jsonObject } from '@ottla/http'
import * as v from 'valibot'
import { failuresOf } from '../failures/reasons.ts'
import { redrive } from '../failures/redrive.ts'
import { flag, optionalInteger, optionalString } from '../http/fields.ts'
import type { Call, Route } from '../http/route.ts'
import type { RedriveProgress } from '../record-types.ts'
import { sendingsOf } from '../team/redrives.ts'

const RedriveButton = jsonObject({
  only: v.nullish(jsonObject({ reason: optionalString, origin: optionalString }), null),
  after: optionalString,
  target: optionalString,
  perSecond: optionalInteger,
  delete: flag,
})

export const failureRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/topics/{topic}/failures',
    summary: 'Why the records of a dead letter topic have failed',
    answer: 'Failures',
    run: async (call) => await failuresOf(call, call.path['topic']!),
  },
  {
    method: 'GET',
    path: '/api/topics/{topic}/redrives',
    summary: 'Who has sent failed records of this topic back, and when',
    answer: 'Redrives',
    run: async (call) => await sendingsOf(call, call.path['topic']!),
  },
  {
    method: 'POST',
    path: '/api/topics/{topic}/redrive',
    summary:
      'Writes failed records again to the topics that they came from, or to `target`. `only` is an entry of the failures. ' +
      'With `only` and `after`, the id of a sending, it leaves out the records of that sending. ' +
      'With `delete`, the records are deleted afterwards. Ends when the caller leaves. Each line has the progress',
    answer: 'RedriveProgress',
    run: run,
  },
]

async function* run(call: Call): AsyncGenerator<RedriveProgress> {
  const { perSecond, delete: isDeleting, ...choice } = checked(RedriveButton, call.body)
  const limit = perSecond === null ? null : Math.max(1, perSecond)
  const options = { ...choice, topic: call.path['topic']!, perSecond: limit, isDeleting }
  yield* redrive(call, options)
}
