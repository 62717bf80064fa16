export { onlyFromProxies } from '../http/plaintext-passwords.ts'
export { singleSignOnConsole } from './single-sign-on-console.ts'
export { type ServiceUrls, serviceAddresses, type UserSasl } from './user-credentials.ts'
