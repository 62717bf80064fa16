// A schema registry in a process of its own.

import { type Child, until } from '../harness/process.ts'
import { ottlaChild } from '../harness/targets/ottla.ts'

export async function startRegistry(bootstrap: string): Promise<{ readonly child: Child; readonly url: string }> {
  const child = ottlaChild(['registry', '-b', bootstrap, '--port', '0'])
  const url = await until('the registry', 60_000, () => {
    if (child.ended()) throw new Error(`the registry ended: ${child.output()}`)
    return /http:\/\/\S+/.exec(child.output())?.[0]
  })
  return { child, url }
}
