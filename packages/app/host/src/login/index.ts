export { hasCredentials } from './listed-users.ts'
export { ServiceLogin } from './service-login.ts'
