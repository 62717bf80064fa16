/** Decides for a statement whether classified fields are masked. */

import { after } from '@ottla/base'
import { sampleTopic } from '@ottla/client/internal'
import { RegistryFallback, unmaskRefusal } from '@ottla/platform'
import { Masks, RecordDecoder } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import type { Select } from '../language/syntax.ts'
import { createCiphertextCheck } from './ciphertext.ts'
import type { Environment } from './environment.ts'
import { type MaskLookup, type ReaderOptions, RecordReader } from './records.ts'
import { authorizeSchema } from './schema-access.ts'

/** A running query checks the permission to unmask again after this time. */
const UNMASK_LEASE_MS = 5000

/** For a `select`. Rejects with SqlError if the user wants to unmask, but may not do that for each topic. */
export async function queryReader(
  select: Select | null,
  topics: readonly string[],
  environment: Environment,
): Promise<RecordReader> {
  const { onMask, unmask } = environment
  const decoder = decoderFor(environment)
  // The process may hold KMS credentials that its user does not.
  if (unmask !== true) {
    return new RecordReader(decoder, select, {
      keepsCiphertext: true,
      ...lookupsFor(environment),
      masks: masksFor(environment),
      onMask,
    })
  }
  const { clock } = environment.kafka.engine.world
  let expiresAtMs = -Infinity
  const authorize = async (): Promise<void> => {
    const nowMs = clock.monotonic()
    if (nowMs < expiresAtMs) return
    await checkUnmask(topics, environment)
    expiresAtMs = nowMs + UNMASK_LEASE_MS
  }
  await authorize()
  return new RecordReader(decoder, select, {
    keepsCiphertext: false,
    ...lookupsFor(environment),
    masks: null,
    authorize,
  })
}

/**
 * The reader for a persistent query. Fails on the classified fields that it uses unless unmasking is allowed, because
 * masks must not be written as data. Encrypted fields stay encrypted, because no encryption rules protect the query's
 * results and state.
 */
export async function copyReader(
  select: Select | null,
  topics: readonly string[],
  environment: Environment,
  checksPermission: boolean,
  identifiesKeysByName = false,
): Promise<RecordReader> {
  const { unmask } = environment
  if (unmask === true && checksPermission) await checkUnmask(topics, environment)
  const masks = unmask === true ? null : masksFor(environment)
  return new RecordReader(decoderFor(environment), select, {
    keepsCiphertext: true,
    masks,
    refusesMasks: true,
    identifiesKeysByName,
    checkSchema: select === null ? undefined : createCiphertextCheck(select, environment),
    ...lookupsFor(environment),
  })
}

function lookupsFor({ kafka, registry }: Environment): Pick<ReaderOptions, 'registry' | 'sampleTopic'> {
  return { registry, sampleTopic: (topic) => sampleTopic(kafka.engine, topic) }
}

function decoderFor({ kafka, registry, schemaAccess }: Environment): RecordDecoder {
  return new RecordDecoder(registry, kafka.engine.world.clock, {
    ...(schemaAccess && { authorize: (name) => authorizeSchema(name, registry, schemaAccess) }),
  })
}

function masksFor({ kafka, registry, isRegistryConfigured = false }: Environment): MaskLookup {
  const masks = new Masks(registry, () => kafka.engine.world.clock.monotonic())
  const fallback = new RegistryFallback(kafka, registry, { isConfigured: isRegistryConfigured })
  return {
    of: ({ topics, part, schema }) =>
      after(schema === null ? fallback.subjects() : null, (declaredSubjects) => {
        const source = { topics, part, schema, declaredSubjects }
        return masks.cached(source) ?? masks.of(source)
      }),
  }
}

/** Rejects with SqlError unless the user may unmask all of these topics. */
export async function checkUnmask(topics: readonly string[], { kafka }: Environment): Promise<void> {
  for (const topic of new Set(topics)) {
    const refusal = await unmaskRefusal(kafka, topic)
    if (refusal !== null) throw new SqlError(`not authorized to read tagged fields: ${refusal}`)
  }
}
