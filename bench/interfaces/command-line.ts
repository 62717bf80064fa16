/** `ottla produce` and `ottla consume`, compared with kcat. */
import type { Case, Stage, Timing } from './case.ts'
import type { Input } from './orders.ts'

export function kcatProduce(stage: Stage): Promise<Timing> {
  return stage.checkWrite((topic) => stage.kcatProduce(topic))
}

export async function kcatConsume(stage: Stage): Promise<Timing> {
  return stage.checkOutput(await stage.kcatConsume(stage.topic))
}

/** kcat reads neither format nor field, so it sends the finished lines, without keys. */
function load(name: string, format: keyof Input['files']): Case {
  return {
    name: `produce ${name} with \`--key-field\``,
    peer: 'kcat, plain lines',
    goal: 3,
    ottla: (stage) =>
      stage.checkWrite((topic) =>
        stage.ottla(['produce', topic, stage.input.files[format], '--key-field', 'customer']),
      ),
    theirs: kcatProduce,
  }
}

export function field(name: string): (line: string) => string {
  return (line) => (JSON.parse(line) as Record<string, string>)[name]!
}

export const COMMAND_LINE_CASES: readonly Case[] = [
  {
    name: 'produce lines',
    peer: 'kcat',
    goal: 1.5,
    ottla: (stage) => stage.checkWrite((topic) => stage.ottla(['produce', topic], stage.input.files.jsonl)),
    theirs: kcatProduce,
  },
  load('JSON Lines', 'jsonl'),
  load('CSV', 'csv'),
  load('a JSON array', 'json'),
  {
    name: 'consume lines',
    peer: 'kcat',
    goal: 1,
    ottla: async (stage) => stage.checkOutput(await stage.ottla(['consume', '-e', stage.topic])),
    theirs: kcatConsume,
  },
  {
    name: 'consume `--json`',
    peer: 'kcat',
    goal: 1,
    ottla: async (stage) => stage.checkOutput(await stage.ottla(['consume', '-eJ', stage.topic]), field('value')),
    theirs: async (stage) => stage.checkOutput(await stage.kcatConsume(stage.topic, '-J'), field('payload')),
  },
]
