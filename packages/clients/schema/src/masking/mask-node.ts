/**
 * A position in a value, as described by several schema versions that the value need not match. Fails closed: the tags
 * of all union branches apply.
 */
import { type SchemaRoot, tagsOf } from '../contract/fields.ts'
import type { Member, Shape } from '../contract/shape.ts'
import { STEP_WORK, spendWork } from '../work.ts'

export interface Candidate {
  readonly shape: Shape
  /** True for the schema that wrote the value. */
  readonly isWriter: boolean
}

/** Property names are untrusted, so the cache is bounded. */
const MAX_CACHED_NODES = 5000

interface TreeState {
  readonly schemaRoot: SchemaRoot
  cached: number
}

export class MaskNode {
  readonly isClassified: boolean
  readonly #shared: TreeState
  readonly #candidates: readonly Candidate[]
  readonly #wrappers = new Set<string>()
  /** null is the key for the items of a list. */
  readonly #children = new Map<string | null, MaskNode>()

  /** The metadata of `schemaRoot` applies to all candidates. */
  static root(schemaRoot: SchemaRoot, candidates: readonly Candidate[]): MaskNode {
    return new MaskNode({ schemaRoot, cached: 0 }, candidates, false)
  }

  private constructor(shared: TreeState, given: readonly Candidate[], isClassified: boolean) {
    this.#shared = shared
    const all = given.flatMap(({ shape, isWriter }) => {
      spendWork(STEP_WORK)
      for (const name of shape.wrappers ?? []) this.#wrappers.add(name)
      return branchesOf(shape).map((branch) => ({ shape: branch, isWriter }))
    })
    this.#candidates = all
    this.isClassified = isClassified || all.some(({ shape }) => (shape.tags?.length ?? 0) > 0)
  }

  /** The node of a property, or of the array items if `name` is null. */
  child(name: string | null): MaskNode {
    const known = this.#children.get(name)
    if (known !== undefined) return known
    const node = name === null ? this.#items() : this.#property(name)
    if (this.#shared.cached++ < MAX_CACHED_NODES) this.#children.set(name, node)
    return node
  }

  #elementCandidates(type: 'ARRAY' | 'MAP'): Candidate[] {
    return this.#candidates.flatMap(({ shape, isWriter }) =>
      shape.type === type ? shape.inner!().map((innerShape) => ({ shape: innerShape, isWriter })) : [],
    )
  }

  #items(): MaskNode {
    return new MaskNode(this.#shared, distinct(this.#elementCandidates('ARRAY')), false)
  }

  #property(name: string): MaskNode {
    const members = this.#candidates.flatMap(({ shape, isWriter }) =>
      (shape.members?.({ [name]: null }) ?? []).map((member) => ({ member, isWriter })),
    )
    spendWork(members.length)
    // A field may have another name in another version.
    const writerMembers = members.filter(({ member, isWriter }) => isWriter && member.name === name)
    const names = new Set([name, ...writerMembers.flatMap(({ member }) => member.aliases ?? [])])
    const matching = members.filter(({ member, isWriter }) =>
      isWriter ? member.name === name : namesOf(member).some((alias) => names.has(alias)),
    )
    const candidates = [
      ...matching.map(({ member, isWriter }) => ({ shape: member.shape, isWriter })),
      ...this.#elementCandidates('MAP'),
      ...(this.#wrappers.has(name) ? this.#candidates : []),
    ]
    const isClassified = matching.some(({ member }) => tagsOf(this.#shared.schemaRoot, member).length > 0)
    return new MaskNode(this.#shared, distinct(candidates), isClassified)
  }
}

function namesOf({ name, aliases = [] }: Member): string[] {
  return [name, ...aliases]
}

function branchesOf(shape: Shape): readonly Shape[] {
  return shape.type === 'COMBINED' ? (shape.allowedShapes?.() ?? shape.inner!()) : [shape]
}

/** Recursive schemas would let the list grow with each level. */
function distinct(candidates: readonly Candidate[]): Candidate[] {
  const shapes = new Map<Shape, boolean>()
  for (const { shape, isWriter } of candidates) shapes.set(shape, isWriter || shapes.get(shape) === true)
  return Array.from(shapes, ([shape, isWriter]) => ({ shape, isWriter }))
}
