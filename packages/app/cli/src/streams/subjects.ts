/** The registry subjects of an application's internal topics, which would reject a new version's schemas. */
import type { Kafka } from '@ottla/client'
import { partTopic, type RebuildSubject } from '@ottla/platform'
import { hasContract } from '@ottla/schema'
import { type RegistryOption, registryOf } from '../connection/registry-options.ts'
import { print } from '../output/print.ts'

/** Prints its plan, and returns the function that executes it. A subject with tags or rules stays. */
export async function planSubjectDeletion(
  kafka: Kafka,
  { id, manifest }: RebuildSubject,
  options: RegistryOption,
): Promise<() => Promise<void>> {
  const parts = manifest!.parts.map((part) => partTopic(id, part))
  const registry = await registryOf(options, kafka)
  const isOwn = (subject: string): boolean => parts.includes(subject.replace(/(-(pk|fk|vh|right))?-(key|value)$/, ''))
  const deleted: string[] = []
  for (const subject of (await registry.request('subjects', 'GET', '/subjects')).filter(isOwn)) {
    const isKept = await hasContract(registry, subject)
    print(isKept ? `keep   subject ${subject}, which has tags or rules\n` : `delete subject ${subject}\n`)
    if (!isKept) deleted.push(subject)
  }
  return async () => {
    for (const subject of deleted) {
      await registry.request('numbers', 'DELETE', `/subjects/${encodeURIComponent(subject)}`)
    }
  }
}
