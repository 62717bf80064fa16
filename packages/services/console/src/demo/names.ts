/** The groups of the demo. They are not in shop.ts, because that file is loaded only when the demo starts. */
export const GROUPS = {
  billing: 'demo-billing',
  shipping: 'demo-shipping',
  analytics: 'demo-analytics',
  /** A share group. */
  labels: 'demo-labels',
  /** Has committed offsets but no members, so that users can try an offset reset. */
  reports: 'demo-reports',
} as const

export const PRODUCTS: readonly string[] = ['coffee', 'kettle', 'mug', 'teapot', 'grinder']
