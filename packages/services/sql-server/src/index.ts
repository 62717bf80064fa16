export { SqlServer, type SqlServerOptions } from './server.ts'
