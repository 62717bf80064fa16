export { hasCredentials, type ListedUser, readUsers } from './listed-users.ts'
export { ServiceLogin } from './service-login.ts'
