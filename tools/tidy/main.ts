/** Prints all violations of the project's own rules, and fails if there are any. */

import { join } from 'node:path'
import { banned } from './banned.ts'
import { clientInternals } from './client-internals.ts'
import { comments } from './comments.ts'
import { apis, documents, scripts } from './completeness.ts'
import { cycles } from './cycles.ts'
import { errorWording } from './error-wording.ts'
import { type Finding, readFiles } from './files.ts'
import { functions } from './functions.ts'
import { layering } from './layering.ts'
import { links } from './links.ts'
import { vocabulary } from './vocabulary.ts'

const files = readFiles(join(import.meta.dirname, '..', '..'))
const findings: Finding[] = [
  layering,
  cycles,
  clientInternals,
  banned,
  errorWording,
  functions,
  vocabulary,
  apis,
  scripts,
  documents,
  links,
  comments,
].flatMap((rule) => rule(files))
for (const { path, line, message } of findings) console.log(`${path}${line > 0 ? `:${line}` : ''}: ${message}`)
console.log(findings.length === 0 ? `tidy: ${files.length} files, nothing found` : `tidy: ${findings.length} found`)
process.exit(findings.length === 0 ? 0 : 1)
