/** The server.properties that start scripts may read and edit between `configure` and `launch`. */
import { lstatSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Logger } from '@ottla/base'
import { CliError } from '@ottla/host/process'
import { readOptionalFile } from './environment.ts'
import { CONFIG_PATH, CONFLUENT_CONFIG_PATH, GENERATED_HEADER, type ImageSettings } from './image-settings.ts'
import { isWritable } from './volumes.ts'

/** The file has this line until it is generated for the first time. */
const SAMPLE_MARKER = '# Unconfigured sample'

/** False with a read-only root, an unknown user, or the user's own file. The configuration then stays in memory. */
export function canGenerateFile(): boolean {
  return isWritable(dirname(CONFIG_PATH)) && (readOptionalFile(CONFIG_PATH)?.includes(GENERATED_HEADER) ?? true)
}

export function writeGeneratedFile(properties: string): void {
  // The file in the image is world-readable, and may belong to another user.
  rmSync(CONFIG_PATH, { force: true })
  writeFileSync(CONFIG_PATH, properties, { mode: 0o600 })
  if (readConfluentCopy()?.includes(GENERATED_HEADER)) {
    rmSync(CONFLUENT_CONFIG_PATH)
    symlinkSync(CONFIG_PATH, CONFLUENT_CONFIG_PATH)
  }
}

/** Returns `generated` with the edits of start scripts. Throws CliError if some of them could be lost. */
export function readGeneratedFile(generated: string, logger: Logger): string {
  const text = (canGenerateFile() ? readOptionalFile(CONFIG_PATH) : null) ?? generated
  const copy = readConfluentCopy()
  if (copy === null || copy === text) return text
  if (!copy.includes(GENERATED_HEADER) || !canGenerateFile()) {
    if (!text.includes(copy)) {
      logger.log('warn', `${CONFLUENT_CONFIG_PATH} is ignored: set variables, or edit ${CONFIG_PATH}`)
    }
    return text
  }
  if (text === generated) return copy
  throw new CliError(
    `${CONFLUENT_CONFIG_PATH} is no longer a link to ${CONFIG_PATH}, and both have been edited. Edit only the latter, or use sed --follow-symlinks`,
  )
}

/** Throws CliError if `file` is still the plaintext sample only because `configure` cannot replace it. */
export function checkSample(file: string, settings: () => ImageSettings, logger: Logger): void {
  if (!readOptionalFile(file)?.includes(SAMPLE_MARKER) || settings().isUnconfigured === true) return
  const problem = `${file} is only a sample, without the container's settings. Run /etc/kafka/docker/run to apply them`
  if (!canGenerateFile()) throw new CliError(problem)
  logger.log('warn', problem)
}

/** `sed -i` replaces the link with an edited copy. */
function readConfluentCopy(): string | null {
  const isFile = lstatSync(CONFLUENT_CONFIG_PATH, { throwIfNoEntry: false })?.isFile() ?? false
  return isFile ? readOptionalFile(CONFLUENT_CONFIG_PATH) : null
}
