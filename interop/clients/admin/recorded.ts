// An admin that remembers which of its functions were called. So `admin.ts` can find functions without a check.
import { Admin, type Kafka } from '@ottla/client'

/** Apache Kafka cannot be the target of a mirror. The stage cluster/mirror tests mirrors. */
const OTTLA_ONLY = /^(mirrors\.|configs\.defaultAt$)/
const called = new Set<string>()
const PARTS = Object.keys(new Admin(null as never)) as (keyof Admin)[]

/** The same admin. Its functions are called on the real parts, because these have private fields. */
export function recorded(kafka: Kafka): Admin {
  const admin = kafka.admin()
  const parts = PARTS.map((name) => {
    const get = (part: object, key: string): unknown => {
      const value: unknown = Reflect.get(part, key)
      if (typeof value !== 'function') return value
      called.add(`${name}.${key}`)
      return value.bind(part) as unknown
    }
    return [name, new Proxy(admin[name], { get: get as ProxyHandler<object>['get'] & {} })]
  })
  return Object.fromEntries(parts) as Admin
}

/** The functions that were not called yet, for example `topics.create`. */
export function uncalled(): string[] {
  const admin = new Admin(null as never)
  return PARTS.flatMap((name) =>
    Object.getOwnPropertyNames(Object.getPrototypeOf(admin[name]))
      .filter((key) => key !== 'constructor')
      .map((key) => `${name}.${key}`),
  ).filter((name) => !called.has(name) && !OTTLA_ONLY.test(name))
}
