/** A user can correct one record of a dead letter topic, and write it to another topic. That is a sending, too. */
import { ApiError, type Call } from '../http/route.ts'
import { SendingNote } from '../team/redrives.ts'
import { rangesNow } from './read.ts'

/**
 * Begins the entry about the record that `failed` names. The entry has no reasons, because the other records of the
 * reason stay unsent.
 */
export async function beginNote(
  call: Call,
  failed: { readonly topic: string; readonly partition: number; readonly offset: number },
  target: string,
): Promise<SendingNote> {
  const { topic, partition, offset } = failed
  const all = await rangesNow(call.kafka, topic)
  if (offset < 0 || !all.some((one) => one.partition === partition)) {
    throw new ApiError(400, 'INVALID_REQUEST', `${topic} has no record ${partition}:${offset}. Check \`failed\``)
  }
  const ranges = all.map((one) => ({ ...one, to: one.partition === partition ? offset + 1 : 0 }))
  const note = new SendingNote(call, topic)
  await note.begin(`This was a copy of record ${partition}:${offset}. The target was ${target}.`, [], ranges)
  return note
}
