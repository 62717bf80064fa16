// `node tools/run.mjs FILE [ARGS]`: installs missing dependencies, and runs a file of this project. Instead of FILE
// you can pass options of Node: `node tools/run.mjs -e CODE`.
import { resolve } from 'node:path'
import { fail, installIfMissing, root, runAndExit } from './bootstrap.mjs'

const [file, ...args] = process.argv.slice(2)
if (file === undefined) fail('usage: node tools/run.mjs FILE [ARGS]')
installIfMissing()
runAndExit(process.execPath, [file.startsWith('-') ? file : resolve(root, file), ...args])
