export { type McpOptions, mcpOverHttp, mcpOverStdio } from './server.ts'
