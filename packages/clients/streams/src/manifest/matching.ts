// Finds the recorded store or repartition topic that each one of a new topology continues. A name that the application
// has chosen decides. Other parts are recognized by their position, but only if nothing else fits as well.
import type { ManifestPart } from '@ottla/platform/manifest'
import { type DeclaredPart, stemOf } from './declaration.ts'

type Part = DeclaredPart | ManifestPart

const contents = ({ kind, keyFormat, valueFormat, inputs, depth }: Part): unknown[] => [
  kind,
  keyFormat,
  valueFormat,
  inputs,
  depth,
]

/** From the strictest to the loosest. The last finds a part that has changed, so that the change can be named. */
const SIGNATURES: readonly ((part: Part) => unknown)[] = [
  (part) => [contents(part), part.outputs, part.labels],
  (part) => [contents(part), part.outputs],
  contents,
  (part) => (part.outputs.length > 0 ? [part.type, part.outputs] : [part.type, part.inputs, part.depth]),
]

export function matchParts(
  declared: readonly DeclaredPart[],
  recorded: readonly ManifestPart[],
): Map<DeclaredPart, ManifestPart> {
  const matches = new Map<DeclaredPart, ManifestPart>()
  const unmatched = new Set(recorded)
  const match = (part: DeclaredPart, old: ManifestPart): void => {
    matches.set(part, old)
    unmatched.delete(old)
  }
  for (const part of declared.filter(({ isGenerated }) => !isGenerated)) {
    const candidates = [...unmatched].filter(({ type }) => type === part.type)
    const old =
      candidates.find(({ isGenerated, name }) => !isGenerated && name === part.name) ??
      candidates.find(({ isGenerated, storedName }) => isGenerated && storedName === part.name)
    if (old !== undefined) match(part, old)
  }
  for (const signature of SIGNATURES) {
    const keyOf = (part: Part): string => JSON.stringify(signature(part))
    const before = Map.groupBy([...unmatched], keyOf)
    const after = Map.groupBy(
      declared.filter((part) => !matches.has(part)),
      keyOf,
    )
    for (const [key, group] of after) {
      const [parts, olds] = [byPath(group), byPath(before.get(key) ?? [])]
      // Parts that look alike keep their order, but only if no step around any of them has changed.
      const isCertain =
        parts.length === olds.length &&
        (parts.length === 1 || parts.every(({ path }, index) => path === olds[index]!.path))
      if (!isCertain || !parts.every((part, index) => mayContinue(part, olds[index]!))) continue
      for (const [index, part] of parts.entries()) match(part, olds[index]!)
    }
  }
  return matches
}

function byPath<P extends Part>(parts: readonly P[]): P[] {
  return parts.toSorted((a, b) => Number.parseInt(a.path, 16) - Number.parseInt(b.path, 16))
}

/** False if anything that the application has declared says that these are different parts. */
function mayContinue(part: DeclaredPart, old: ManifestPart): boolean {
  if (!part.isGenerated && !old.isGenerated) return false
  const isOtherOperator = part.isGenerated && old.isGenerated && stemOf(part.name) !== stemOf(old.name)
  if (part.type === 'store' && isOtherOperator) return false
  // The comparison then asks the user whether the output was only renamed.
  const mayBeRenamed = part.isGenerated && old.isGenerated && part.path === old.path
  return isNested(part.labels, old.labels) && (isNested(part.outputs, old.outputs) || mayBeRenamed)
}

export function isNested(left: readonly string[], right: readonly string[]): boolean {
  return left.every((value) => right.includes(value)) || right.every((value) => left.includes(value))
}
