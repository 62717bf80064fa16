/** The directory of a node, for `ottla secure`. */

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { encodeProperties } from '@ottla/io-node/text-files'
import type { CertificateAuthority } from './certificates.ts'
import { NODE_NAME, type PlannedNode } from './node-plan.ts'

/** The cluster id follows this prefix in the authority's name. */
export const AUTHORITY_PREFIX = 'Kafka cluster '

export async function writeNodeFiles(
  dir: string,
  node: PlannedNode,
  properties: string,
  authority: CertificateAuthority,
): Promise<void> {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  const hosts = new Set([node.host, ...node.aliases, 'localhost', '127.0.0.1', '::1'])
  const { certificate, key } = authority.issueNode(NODE_NAME, [...hosts])
  await writeFile(join(dir, 'ca.pem'), authority.identity.certificate)
  await writeSecret(join(dir, 'node.pem'), key + certificate)
  await writeFile(join(dir, 'server.properties'), encodeProperties(properties))
}

/** Only the owner can read the file. */
export async function writeSecret(file: string, text: string): Promise<void> {
  await writeFile(file, text, { mode: 0o600 })
}
