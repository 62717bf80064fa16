export { errorText, VERSION } from '@ottla/host/process'
export { program } from './program.ts'
