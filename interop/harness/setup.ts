// Runs before each test file.
import { afterAll } from 'vitest'
import { killAllChildren } from './process.ts'

// Hooks run in reverse order, so this one runs after those of the file.
afterAll(killAllChildren)
