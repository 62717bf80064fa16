import { expect, it } from 'vitest'
import { SchemaHistory } from './history.ts'
import { keyColumnsOf } from './table.ts'
import { SqlMode } from './tokens.ts'

const OPTIONS = { isMariaDb: false, ignoresCase: false }

/** The columns and the key of `shop.t`. Each statement is followed by a restart. */
function after(statements: readonly string[], mode = 0, options = OPTIONS): string | null | undefined {
  let history = new SchemaHistory(options)
  for (const sql of ['CREATE DATABASE shop', 'CREATE TABLE t (a int, b char(2), c int)', ...statements]) {
    history.apply({ sql, database: 'shop', mode, serverCharset: 'latin1' })
    history = new SchemaHistory(options, history.text)
  }
  const table = history.get(['shop', 't'])
  if (table === null || table === undefined) return table
  const columns = table.columns.map(({ name, type, charset, labels }) =>
    [name, type, charset, labels?.join('|')].filter(Boolean).join(' '),
  )
  return `${columns.join(', ')}; ${keyColumnsOf(table).join()}`
}

it.each([
  [['ALTER TABLE t CHANGE a c int8, CHANGE c a int1 FIRST, DROP b'], 'a tinyint, c bigint; '],
  [
    ['alter table `shop`.t add (d dec, unique (d)), add e serial after A, drop column b'],
    'a int, e bigint, c int, d decimal; e',
  ],
  [['ALTER TABLE t ADD UNIQUE (a), ADD UNIQUE (a, c)', 'DROP INDEX a ON t'], 'a int, b char latin1, c int; a,c'],
  [
    ['ALTER TABLE t ADD PRIMARY KEY (a, b(1))', 'ALTER TABLE t RENAME COLUMN b TO z, DROP a'],
    'z char latin1, c int; z',
  ],
  [['ALTER TABLE t DROP a, DROP c, ADD d text, CHARSET = koi8r'], 'b char latin1, d text koi8r; '],
  [['ALTER TABLE t CONVERT TO CHARACTER SET binary, DROP a, DROP c'], 'b binary; '],
  [
    ['ALTER DATABASE COLLATE greek_bin', 'DROP TABLE t', 'CREATE TABLE t (a text, b nchar)'],
    'a text greek, b char utf8mb3; ',
  ],
  [['CREATE TABLE u LIKE t', 'ALTER TABLE u DROP a', 'RENAME TABLE t TO old, u TO t'], 'b char latin1, c int; '],
  [['CREATE TABLE IF NOT EXISTS t (z int)', 'CREATE TEMPORARY TABLE t (z int)'], 'a int, b char latin1, c int; '],
  [
    ["/* x */ ALTER TABLE t /*!50100 DROP a, */ DROP b, -- DROP c\n ADD `x``y` enum('it''s', \"a\\\\\", ') ')"],
    "c int, x`y enum it's|a\\|); ",
  ],
  [
    ['SET STATEMENT a = 1, b = 2 FOR ALTER TABLE t DROP IF EXISTS z, ADD IF NOT EXISTS a text, DROP b'],
    'a int, c int; ',
  ],
  [
    ['CREATE SPATIAL REFERENCE SYSTEM 1 NAME "a"', 'RENAME USER t TO u', 'DROP VIEW v'],
    'a int, b char latin1, c int; ',
  ],
  [['DROP DATABASE shop'], undefined],
  [['ALTER TABLE t RENAME TO other.t'], undefined],
  [['ALTER TABLE t DROP z'], null],
  [['DROP TABLE t', 'CREATE TABLE t (a int) SELECT * FROM u'], null],
  [['DROP TABLE t', 'RENAME TABLE unknown TO t', 'CREATE TABLE IF NOT EXISTS t (a int)'], null],
])('follows %j', (statements, table) => {
  expect(after(statements)).toBe(table)
})

it("reads a statement with the server's settings", () => {
  const mode = SqlMode.ansiQuotes | SqlMode.noBackslashEscapes | SqlMode.realAsFloat
  const sql = String.raw`ALTER TABLE SHOP."T" DROP a, DROP b, MODIFY c real, ADD "d" set('\')`
  expect(after([sql], mode, { ...OPTIONS, ignoresCase: true })).toBe('c float, d set \\; ')
})
