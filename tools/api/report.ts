/** The snapshot of one entry point, and what is wrong with its API. */
import { child, children, type Declaration, type Declarations, type Node } from './declarations.ts'

export interface Report {
  readonly snapshot: string
  readonly problems: readonly string[]
}

/** Users must not meet types from here, not even as the type of a parameter. */
const INTERNAL = /(?:^|\/)(?:cluster\/[^/]+\/src\/|core\/(?:protocol|net|io-sim)\/|engine\/engine\.d\.ts$)/

/** Kafka's names of APIs and errors are public, because tests name them in faults. */
const KAFKA_NAMES = /core\/protocol\/src\/generated\/(?:api-keys|errors)\.d\.ts$/

/** These types repeat those of KafkaJS, so its documentation describes them. */
const DOCUMENTED_ELSEWHERE = /\/kafkajs\//

/**
 * `shown` has the declarations of earlier snapshots, so that this one does not repeat them. It gets those of this one.
 */
export function report(
  declarations: Declarations,
  name: string,
  path: string,
  shown: Set<Declaration> = new Set(),
): Report {
  const entry = declarations.file(path)
  const problems = entry.stars.map((from) => `${name}: replace \`export * from '${from}'\` by a list of names`)
  const exported = entry.exported.flatMap((one) => declarations.find(entry, one) ?? [])
  const reached = declarations.reachedFrom(exported).filter((one) => !shown.has(one))
  for (const one of [...exported, ...reached]) {
    shown.add(one)
    if (KAFKA_NAMES.test(one.file.path)) continue
    if (INTERNAL.test(one.file.path)) {
      problems.push(`${name}: ${one.name} of ${one.file.path} is internal. Mark the member that uses it with @internal`)
    } else if (!DOCUMENTED_ELSEWHERE.test(one.file.path)) {
      problems.push(...undocumented(one).map((what) => `${what} of ${one.file.path} is public and needs a docstring`))
    }
  }
  const parts = [`// The public types of ${name}. \`npm run api\` writes this file.`, ...printed(exported)]
  if (reached.length > 0) parts.push('// Not exported, but the types above refer to them.', ...printed(reached))
  return { snapshot: `${parts.join('\n\n')}\n`, problems }
}

function printed(all: readonly Declaration[]): string[] {
  const texts = all.map(({ name, file, statements }) => {
    const lines = statements.map(({ start, end }) => {
      let text = file.text.slice(start, end)
      for (const comment of file.comments.filter((one) => one.start >= start && one.end <= end).reverse()) {
        text = text.slice(0, comment.start - start) + text.slice(comment.end - start)
      }
      return text.replace(/^(?:export )?(?:declare )?/, '').replace(/^\s*(?:#private;)?\n/gm, '')
    })
    return { name, text: lines.join('\n') }
  })
  return texts.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0)).map(({ text }) => text)
}

/** The functions, classes and methods without a docstring. One docstring is enough for all overloads. */
function undocumented({ name, file, statements }: Declaration): string[] {
  const hasDocstring = ({ start }: Node): boolean => file.text.slice(0, start).trimEnd().endsWith('*/')
  const inner = statements.map((statement) => child(statement, 'declaration') ?? statement)
  const isCallable = inner.some(({ type }) => type === 'TSDeclareFunction' || type === 'ClassDeclaration')
  const methods = inner
    .flatMap((node) => children(child(node, 'body'), 'body'))
    .filter((member) => member['kind'] === 'method' && member['computed'] === false)
  const byName = Map.groupBy(methods, (method) => child(method, 'key')!['name'] as string)
  return [
    ...(isCallable && !statements.some(hasDocstring) ? [name] : []),
    ...[...byName].flatMap(([method, overloads]) => (overloads.some(hasDocstring) ? [] : `${name}.${method}`)),
  ]
}
