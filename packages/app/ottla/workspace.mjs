#!/usr/bin/env node
// `npx ottla` in a clone. The published package has launcher.mjs in this place.
import { runCommand } from '../../../tools/command.mjs'

await runCommand(process.argv.slice(2), { cwd: process.cwd() })
