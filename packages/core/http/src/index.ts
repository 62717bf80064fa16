export { type App, type Context, checkPath, createApi, createApp, type Middleware, toRequestListener } from './app.ts'
export { sessionEndpoint } from './auth/session-endpoint.ts'
export {
  bodyTooLarge,
  limitJsonValues,
  MAX_BODY_BYTES,
  MAX_JSON_VALUES,
  parseJsonBody,
  readBody,
  requireJsonType,
} from './body.ts'
export { HttpError } from './http-error.ts'
export { type AuditSink, audit, authenticate, limitRequests } from './middleware.ts'
export { openApiDocument, type RouteSpec } from './openapi.ts'
export { jsonResponse, respond, SAFE_HEADERS, waitForDrain } from './respond.ts'
export { anyObject, jsonObject, validateInput, verbatim } from './validate.ts'
