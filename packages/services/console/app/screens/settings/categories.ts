/** Groups topic and broker configs into categories by name. */

/** The first matching category wins. */
const CATEGORIES: readonly (readonly [title: string, names: RegExp])[] = [
  ['Remote storage', /remote\.|local\.retention|tiered/],
  ['Security', /^(ssl|sasl|security|delegation|principal|authorizer)\.|authentication|reauth|policy\.class/],
  ['Groups', /^(group|offsets?|share)\.|deadletter/],
  ['Transactions', /^transaction|\.txn\.|^producer\.id/],
  ['Controllers', /^(controller|metadata|broker|node|process|controlled)\.|broker\.registration/],
  ['Compaction', /cleaner|compaction|cleanable|^delete\.retention/],
  ['Retention', /retention|cleanup/],
  ['Replication', /replica|leader/],
  ['Records', /compression|message\.(max|timestamp)|message\.bytes/],
  ['Files', /^(log|segment|index|flush|file)\.|^preallocate|\.dirs?$/],
  ['Topics', /topics?\.enable|^num\.partitions/],
  ['Network', /listener|connection|socket|request|fetch|network|quota/],
]
const DEFAULT_CATEGORY = 'Other'
/** Most frequently used first. */
const CATEGORY_ORDER = [
  'Retention',
  'Topics',
  'Replication',
  'Records',
  'Compaction',
  'Files',
  'Groups',
  'Transactions',
  'Network',
  'Security',
  'Controllers',
  'Remote storage',
  DEFAULT_CATEGORY,
]

export function categoryOf(name: string): string {
  return CATEGORIES.find(([, names]) => names.test(name))?.[0] ?? DEFAULT_CATEGORY
}

/** Omits empty categories. */
export function groupByCategory<T extends { readonly name: string }>(
  settings: readonly T[],
): [area: string, settings: T[]][] {
  const areas = new Map(CATEGORY_ORDER.map((title): [string, T[]] => [title, []]))
  for (const setting of settings) areas.get(categoryOf(setting.name))!.push(setting)
  return [...areas].filter(([, some]) => some.length > 0)
}
