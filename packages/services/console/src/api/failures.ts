/** The calls about dead letter topics. */
import { failuresOf } from '../failures/reasons.ts'
import { sendBack } from '../failures/send-back.ts'
import { Body } from '../http/body.ts'
import type { Call, Route } from '../http/route.ts'
import type { SentBack } from '../record-types.ts'
import { sendingsOf } from '../team/sendings.ts'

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
    path: '/api/topics/{topic}/sendings',
    summary: 'Who has sent failed records of this topic back, and when',
    answer: 'Sendings',
    run: async (call) => await sendingsOf(call, call.path['topic']!),
  },
  {
    method: 'POST',
    path: '/api/topics/{topic}/send-back',
    summary:
      'Writes failed records again to the topics that they came from, or to `target`. `only` is an entry of the failures. ' +
      'With `only` and `after`, the id of a sending, it leaves out the records of that sending. ' +
      'With `delete`, the records are deleted afterwards. Ends when the caller leaves. Each line has the progress',
    answer: 'SentBack',
    run: run,
  },
]

async function* run(call: Call): AsyncGenerator<SentBack> {
  const { path, body: json } = call
  const topic = path['topic']!
  const body = new Body(json)
  const only = body.has('only') ? body.object('only') : null
  const options = {
    topic,
    only: only && { reason: only.optional('reason'), origin: only.optional('origin') },
    after: body.optional('after'),
    target: body.optional('target'),
    perSecond: body.has('perSecond') ? Math.max(1, body.integer('perSecond')) : null,
    isDeleting: body.flag('delete'),
  }
  yield* sendBack(call, options)
}
