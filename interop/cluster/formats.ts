// Compares what `ottla storage format` writes with what `kafka-storage format` writes.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { decodeSnapshot } from '@ottla/raft'
import { formatKafka } from '../harness/targets/kafka.ts'
import { CLUSTER_ID, type Controllers, Member } from '../harness/targets/members.ts'

const FILES = ['bootstrap.checkpoint', '__cluster_metadata-0/00000000000000000000-0000000000.checkpoint']

/** Formats the same controller with both tools in `dir`. Returns what differs, or null. */
export async function compareFormats(dir: string, { members, settings, voters }: Controllers): Promise<string | null> {
  const [first] = members
  const kafkas = join(dir, 'by-kafka')
  const properties = join(dir, 'by-kafka.properties')
  writeFileSync(properties, readFileSync(first!.properties, 'utf8').replace(first!.logDir, kafkas))
  const format = ['--initial-controllers', voters, '--release-version', '4.3-IV0']
  await formatKafka('4.3.1', properties, CLUSTER_ID, { staticVoters: true, format })
  const own = new Member({ dir, id: first!.id, port: first!.port, role: 'controller', name: 'by-ottla', settings })
  await own.format('--initial-controllers', voters)
  const different = FILES.filter((file) => !isDeepStrictEqual(contentOf(kafkas, file), contentOf(own.logDir, file)))
  if (!isDeepStrictEqual(metaOf(kafkas), metaOf(own.logDir))) different.push('meta.properties')
  return different.length === 0 ? null : `${different.join(', ')} in ${dir}`
}

function contentOf(base: string, file: string): object {
  const { control, records } = decodeSnapshot(readFileSync(join(base, file)), file)
  // The header contains the time of formatting, so it is different each time.
  return { records, control: { ...control, header: null } }
}

function metaOf(base: string): string[] {
  const lines = readFileSync(join(base, 'meta.properties'), 'utf8').split('\n')
  return lines.filter((line) => !line.startsWith('#')).toSorted()
}
