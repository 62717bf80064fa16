import { HttpError } from './http-error.ts'

export interface RoutePattern {
  readonly method: string
  /** `/topics/{topic}` */
  readonly path: string
}

export interface FoundRoute<R> {
  readonly route: R
  /** The parts of the path in braces. */
  readonly path: Record<string, string>
}

/** Also answers HEAD with the route for GET. Throws HttpError 400 if the path is not valid. */
export function findRoute<R extends RoutePattern>(
  routes: readonly R[],
  method: string,
  pathname: string,
): FoundRoute<R> | 'no path' | 'no method' {
  const parts = (pathname.length > 1 ? pathname.replace(/\/$/, '') : pathname).split('/')
  const wanted = method === 'HEAD' ? 'GET' : method
  let isKnownPath = false
  for (const route of routes) {
    const pattern = route.path.split('/')
    if (pattern.length !== parts.length) continue
    const path: Record<string, string> = {}
    const fits = pattern.every((part, at) => {
      if (!part.startsWith('{')) return part === parts[at]
      path[part.slice(1, -1)] = decoded(parts[at]!)
      return parts[at] !== ''
    })
    if (fits && route.method === wanted) return { route, path }
    isKnownPath ||= fits
  }
  return isKnownPath ? 'no method' : 'no path'
}

/** Decodes a part of a path. Throws HttpError 400. */
export function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    throw new HttpError(400, `the path contains "${text}", which is not valid`)
  }
}
