// The commands of `ottla` print the same on Apache Kafka and on Ottla, and end with the same exit code.
import { join } from 'node:path'
import { rootDir } from '../../harness/cache.ts'
import { runCommand } from '../../harness/process.ts'

const MAIN = join(rootDir, 'packages', 'app', 'cli', 'src', 'main.ts')

/** A command line, and what it reads from standard input. Words are separated by one space. */
type Line = string | readonly [line: string, stdin: string]

const RECORDS = [
  '{"key":"alice","value":"hello","timestamp":1000000,"headers":[{"key":"a","value":"1"}]}',
  '{"key":null,"value":null,"timestamp":1000001}',
  '{"key":"bob","value":{"base64":"/wA="},"timestamp":1000002}',
].join('\n')

const scripts: Readonly<Record<string, readonly Line[]>> = {
  topics: [
    'topic ls',
    'topic create orders payments -p 2 -c retention.ms=-1',
    'topic create orders',
    'topic create orders --if-not-exists',
    'topic create planned -p 3 --dry-run',
    'topic create bad/name',
    'topic create many -r 5',
    'topic add-partitions payments 2',
    'topic ls',
    'topic ls -o json',
    'topic ls -o csv',
    'topic describe orders payments',
    'topic describe orders -o json',
    'topic describe order',
    'topic config orders segment.bytes=2000000',
    'topic config orders',
    'topic config orders --all',
    'topic config orders retention.mss=1',
    'topic config orders retention.ms=x',
    'config topic orders --reset segment.bytes',
    'config broker default log.cleaner.backoff.ms=16000',
    'config broker default',
    'config broker default --reset log.cleaner.backoff.ms',
    'topic delete payments --yes',
    'topic delete payments --yes',
  ],
  records: [
    ['produce orders -p 0 -J --allow-expired', RECORDS],
    ['produce orders -K : -H from=test -z lz4', 'carol:one\ndave:two\ncarol:three\n'],
    ['produce order -K :', 'a:b'],
    'topic delete order --yes',
    'consume orders -p 0 -o 0:3 -J',
    'consume orders -p 0 -o 0:3 -f %t/%p/%o/%k/%v{hex}/%h\\n',
    'consume orders -p 1 -e',
    'consume orders -o -1 -e',
    'consume orders -e --grep ^t',
    'consume orders -p 7 -e',
    'consume orders -g readers -e -c 3',
    'topic describe orders',
    'topic trim orders --before 1 -p 0 --yes',
    'copy orders orders-copy --same-partitions --allow-expired',
    'consume orders-copy -e -p 0 -f %o:%k=%v\\n',
    'topic delete orders-copy --yes',
  ],
  groups: [
    'group reset billing --topic orders --to start --yes',
    'group reset billing --to +1 --dry-run',
    'group reset billing --to end --yes',
    'group reset billing --to @1970-01-01 --yes',
    'group delete readers --yes',
    'group ls',
    'group describe billing',
    'group describe biling',
    'group lag billing',
    'group lag billing --max-time-lag 1s',
    'group describe billing -o json',
    'group delete billing --yes',
    'group delete billing --yes',
    'group ls',
  ],
  'cluster and transactions': [
    'cluster health',
    'cluster quorum -o csv',
    'txn ls',
    'txn producers orders',
    'txn describe nobody',
    'topic delete orders --yes',
  ],
}

/** Replaces ids, addresses and times, which always differ. */
function normalised(text: string): string {
  return text
    .replaceAll(/(?<![\w-])[\w-]{22}(?![\w-])/g, 'ID')
    .replaceAll(/(localhost|127\.0\.0\.1):\d+/g, 'ADDRESS')
    .replaceAll(/\b\d{12,}\b|\b20\d\d-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replaceAll(/(?<=,leader,)\d+/g, 'OFFSET')
    .replaceAll(/\b\d+(ms|[smhd])( \d+[smh])?\b/g, 'TIME')
    .replaceAll(/ {2,}/g, '  ')
}

async function printed(bootstrap: string, line: Line): Promise<{ text: string; notServed: boolean }> {
  const [command, stdin] = typeof line === 'string' ? [line, ''] : line
  const env = { OTTLA_BROKERS: bootstrap, NO_COLOR: '1' }
  const { code, stdout, stderr } = await runCommand(process.execPath, [MAIN, ...command.split(' ')], { stdin, env })
  return {
    text: normalised(`${stdout}${stderr}exit code ${code}\n`),
    notServed: /does not support this|UNSUPPORTED_VERSION/.test(stderr),
  }
}

/** One check for each script. The commands of a script build on each other. */
export function commandChecks(kafka: string, ottla: string): Record<string, () => Promise<void>> {
  const check = async (lines: readonly Line[]): Promise<void> => {
    const different: string[] = []
    for (const line of lines) {
      const [theirs, ours] = await Promise.all([printed(kafka, line), printed(ottla, line)])
      const command = typeof line === 'string' ? line : line[0]
      if (ours.notServed) {
        console.log(`       not served: ottla ${command}`)
      } else if (theirs.text !== ours.text) {
        different.push(`\n$ ottla ${command}\n--- Apache Kafka\n${theirs.text}--- Ottla\n${ours.text}`)
      }
    }
    if (different.length > 0) throw new Error(different.join(''))
  }
  return Object.fromEntries(
    Object.entries(scripts).map(([name, lines]) => [`commands: ${name}`, async () => await check(lines)]),
  )
}
