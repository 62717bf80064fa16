/** A JSON Schema with its references. It finds schemas by their URIs, as section 8 of draft 2020-12 says. */
import { type NamedSchema, SchemaError } from '../format.ts'
import { isObject, type JsonObject, parseJson } from '../json-text.ts'
import { STEP_WORK, spendWork } from '../work.ts'
import { type Conditions, conditionsOf, type Draft, draftOf, innerSchemas, isOnlyReference } from './keywords.ts'

const MAX_DEPTH = 500
/** The base for the URIs of a document without `$id`. */
const DEFAULT_BASE_URI = 'registry://schemas/'

/** A whole document, or a schema with an `$id` of its own. */
export interface Resource {
  readonly document: JsonDocument
  readonly uri: string
  readonly root: unknown
  readonly draft: Draft
  readonly anchors: Map<string, JsonObject>
}

/** The keywords and enclosing resource of a subschema. */
export interface SchemaInfo extends Conditions {
  readonly resource: Resource
}

export interface ResolvedSchema {
  readonly document: JsonDocument
  readonly schema: unknown
}

/** Shared by a schema and its references. */
interface Index {
  /** By URI, and by the names that clients have given to references. */
  readonly resources: Map<string, Resource>
  readonly schemaInfos: Map<JsonObject, SchemaInfo>
}

export class JsonDocument {
  readonly root: unknown
  readonly #index: Index
  /** Indexed by literal `$id` or `$anchor`, ignoring scope. No draft allows this, but many schemas rely on it. */
  readonly #schemasByLiteralId = new Map<string, JsonObject>()

  private constructor(text: string, name: string, index: Index, draft: Draft) {
    try {
      this.root = parseJson(text)
    } catch (error) {
      throw new SchemaError('INVALID_SCHEMA', `the schema is not valid JSON: ${(error as Error).message}`)
    }
    this.#index = index
    this.#indexLiteralIds(this.root, 0)
    const uri = resolveUri(name, DEFAULT_BASE_URI)
    const outer: Resource = { document: this, uri, root: this.root, draft, anchors: new Map() }
    const resource = isObject(this.root) ? this.#indexSchema(this.root, outer).resource : outer
    for (const key of [name, uri]) index.resources.set(key, resource)
  }

  /** A reference without `$schema` has the draft of the main schema. Throws SchemaError. */
  static withReferences(text: string, references: readonly NamedSchema[]): JsonDocument {
    const index: Index = { resources: new Map(), schemaInfos: new Map() }
    const main = new JsonDocument(text, '', index, null)
    const own = new Map(index.resources)
    for (const { name, schema } of references) new JsonDocument(schema, name, index, own.get('')!.draft)
    for (const [uri, resource] of own) index.resources.set(uri, resource)
    return main
  }

  /** `schema` is a part of this document or of its references. */
  infoOf(schema: JsonObject): SchemaInfo {
    return this.#index.schemaInfos.get(schema) ?? this.#indexSchema(schema, this.#index.resources.get('')!)
  }

  /** Derives a schema in the same resource from selected keywords of `schema` plus `others`. */
  deriveSchema(schema: JsonObject, shouldKeep: (keyword: string) => boolean, others: JsonObject = {}): JsonObject {
    const { resource, keywords: all } = this.infoOf(schema)
    const keywords = { ...Object.fromEntries(Object.entries(all).filter(([name]) => shouldKeep(name))), ...others }
    this.#index.schemaInfos.set(keywords, { resource, keywords, problems: [] })
    return keywords
  }

  /** Finds the schema that a reference in the schema `from` names. Throws SchemaError. */
  find(reference: string, from: JsonObject): ResolvedSchema {
    spendWork(STEP_WORK + reference.length)
    const [address = '', fragment = ''] = reference.split('#')
    const { resource: own } = this.infoOf(from)
    const resource = address === '' ? own : this.#findResource(address, own)
    const name = decodeFragment(fragment)
    const isPointer = name === '' || name.startsWith('/')
    const schema = resource && (isPointer ? this.#resolvePointer(resource, name) : resource.anchors.get(name))
    // Generators often give each part an `$id`, and still point from the root of the document.
    const found = schema ?? (address === '' && isPointer ? this.#resolvePointer(this.#outermost(own), name) : undefined)
    if (found !== undefined) return { document: resource!.document, schema: found }
    const outermost = this.#outermost(resource ?? own)
    const named = outermost.document.#schemasByLiteralId
    const start = named.get(isPointer ? address : `#${name}`)
    const literalMatch =
      named.get(reference) ?? (isPointer && start ? this.#resolvePointer(outermost, name, start) : start)
    if (isObject(literalMatch)) this.#indexSchema(literalMatch, outermost)
    if (literalMatch !== undefined) return { document: outermost.document, schema: literalMatch }
    throw new SchemaError(
      'INVALID_SCHEMA',
      resource === undefined
        ? `unresolved schema reference "${address}"`
        : `cannot resolve "${reference}" in the schema`,
    )
  }

  #indexLiteralIds(json: unknown, depth: number): void {
    if (depth > MAX_DEPTH) {
      throw new SchemaError('TOO_COMPLEX', `the schema is nested more than ${MAX_DEPTH} levels deep`)
    }
    if (isObject(json)) {
      const { $id, $anchor } = json
      if (typeof $id === 'string' && /[^#]/.test($id)) this.#schemasByLiteralId.set($id.replace(/#$/, ''), json)
      if (typeof $anchor === 'string') this.#schemasByLiteralId.set(`#${$anchor}`, json)
    }
    if (Array.isArray(json) || isObject(json)) {
      for (const item of Object.values(json)) this.#indexLiteralIds(item, depth + 1)
    }
  }

  #outermost(resource: Resource): Resource {
    const { root } = resource.document
    return isObject(root) ? this.infoOf(root).resource : resource
  }

  /** References have the names that clients have given them: a URI, or only its last part. */
  #findResource(address: string, { uri }: Resource): Resource | undefined {
    const { resources } = this.#index
    spendWork(4 * STEP_WORK + uri.length)
    const last = address.slice(address.lastIndexOf('/') + 1)
    return resources.get(resolveUri(address, uri)) ?? resources.get(address) ?? resources.get(last || address)
  }

  /** A pointer may also lead into a keyword that JSON Schema does not have, such as `components`. */
  #resolvePointer(start: Resource, pointer: string, root: unknown = start.root): unknown {
    let [found, resource] = [root, start]
    for (const part of pointer.split('/').slice(1)) {
      const key = part.replaceAll('~1', '/').replaceAll('~0', '~')
      if (typeof found !== 'object' || found === null || !Object.hasOwn(found, key)) return undefined
      found = (found as JsonObject)[key]
      resource = this.#index.schemaInfos.get(found as JsonObject)?.resource ?? resource
    }
    if (isObject(found)) this.#indexSchema(found, resource)
    return found
  }

  #indexSchema(schema: JsonObject, outer: Resource): SchemaInfo {
    const known = this.#index.schemaInfos.get(schema)
    if (known !== undefined) return known
    spendWork(STEP_WORK)
    const { $schema, $anchor, $dynamicAnchor, $defs, definitions } = schema
    const draft = (typeof $schema === 'string' ? draftOf($schema) : null) ?? outer.draft
    const id = isOnlyReference(schema, draft) && schema !== outer.root ? '' : schema[draft === 4 ? 'id' : '$id']
    const [address = '', anchor] = typeof id === 'string' ? id.split('#') : []
    let resource = outer
    if (address !== '' || schema === outer.root) {
      resource = { ...outer, uri: resolveUri(address, outer.uri), root: schema, draft, anchors: new Map() }
      spendWork(resource.uri.length)
      this.#index.resources.set(resource.uri, resource)
    }
    for (const name of [anchor, $anchor, $dynamicAnchor]) {
      if (typeof name === 'string') resource.anchors.set(name, schema)
    }
    const info = { resource, ...conditionsOf(schema, resource.draft) }
    this.#index.schemaInfos.set(schema, info)
    const defined = [$defs, definitions].filter(isObject).flatMap((all) => Object.values(all).filter(isObject))
    for (const inner of [...innerSchemas(schema), ...defined]) this.#indexSchema(inner, resource)
    return info
  }
}

function resolveUri(address: string, base: string): string {
  if (address === '') return base
  return URL.canParse(address, base) ? new URL(address, base).href : address
}

function decodeFragment(fragment: string): string {
  try {
    return decodeURIComponent(fragment)
  } catch {
    return fragment
  }
}
