// `node tools/run.mjs FILE [ARGS]`: runs a TypeScript file of this project with any Node. Instead of FILE you can pass
// options of Node: `node tools/run.mjs -e CODE`.
import { resolve } from 'node:path'
import { fail, installIfMissing, projectNode, root, runAndExit } from './bootstrap.mjs'

const [file, ...args] = process.argv.slice(2)
if (file === undefined) fail('usage: node tools/run.mjs FILE [ARGS]')
installIfMissing()
runAndExit(projectNode(), [file.startsWith('-') ? file : resolve(root, file), ...args])
