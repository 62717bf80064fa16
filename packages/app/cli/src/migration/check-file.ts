import { configReferencesIn } from '@ottla/base'
import { hasProvider, redactResolvedValues, resolveOwnReferences } from '@ottla/io-node/config-providers'
import { assessNode, type Finding } from '@ottla/server'
import { readProperties } from '../node/config-file.ts'

/** Assesses a node's properties file in the environment of this process. Throws CliError if it cannot be read. */
export async function checkFile(file: string): Promise<Finding[]> {
  const written = await readProperties(file)
  const declarations = [...written].filter(([key]) => key.startsWith('config.providers'))
  const resolved = new Map<string, string>()
  const findings: Finding[] = []
  for (const [key, value] of written) {
    try {
      resolved.set(key, (await resolveOwnReferences(new Map([...declarations, [key, value]]))).get(key)!)
    } catch (error) {
      const { name, message } = error as Error
      if (name !== 'ConfigProviderError') throw error
      findings.push(assessUnresolved(key, written, message))
    }
  }
  const properties = new Map(Array.from(written.keys(), (key) => [key, resolved.get(key) ?? null]))
  for (const finding of await assessNode({ properties, environment: process.env })) {
    findings.push({ ...finding, message: redactResolvedValues(finding.message, written, resolved) })
  }
  return findings
}

function assessUnresolved(key: string, written: ReadonlyMap<string, string>, error: string): Finding {
  const references = configReferencesIn(written.get(key)!)
  if (references.length === 0) return { kind: 'blocker', message: error }
  const unsupported = references.find((reference) => !hasProvider(reference, written))
  if (unsupported === undefined) {
    return { kind: 'failed', message: `${error}. Run the check with the node's environment and files` }
  }
  const message = `config provider ${unsupported.provider} is undeclared, or a Java class that Ottla cannot run: use Kafka's provider for files, directories or environment variables`
  return { kind: 'blocker', keys: [key], message }
}
