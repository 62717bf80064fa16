// The same as `changes.ts` for MariaDB.
import { END } from './changes.ts'

const CREATE = `
CREATE TABLE things (
  id int PRIMARY KEY AUTO_INCREMENT, flag tinyint(1), tiny tinyint NOT NULL DEFAULT 3, small smallint unsigned, middle mediumint, natural_number int unsigned,
  large bigint, huge bigint unsigned, half float, whole double, price decimal(10, 2), exact decimal(30, 12) NOT NULL DEFAULT 1.5, name varchar(20) NOT NULL,
  note text, code char(3) DEFAULT 'abc', raw varbinary(10), fixed binary(4), picture blob, day date, clock time, clock6 time(6), at datetime,
  at3 datetime(3) DEFAULT '2026-01-01 00:00:00', at6 datetime(6), stamp timestamp NULL, stamp3 timestamp(3) NOT NULL DEFAULT current_timestamp(3), born year,
  feeling enum('glad', 'sad'), colors set('red', 'green', 'blue'), one bit(1), many bit(12), doc json
) CHARACTER SET utf8mb4;
CREATE TABLE pairs (b varchar(10), a bigint, Value text, PRIMARY KEY (a, b));
CREATE TABLE keyless (text text);
CREATE TABLE secrets (id int PRIMARY KEY);
`

const THING = `true, 7, 65535, -8388608, 4294967295, 9007199254740993, 18446744073709551615, 0.1, 0.1, 12.50, -123456789012345678.123456789012, 'größer', 'a',
  'ab', x'00ff', x'0102', x'01', '2026-02-03', '12:34:56', '-12:34:56.123456', '2026-02-03 12:34:56', '2026-02-03 12:34:56.123', '2026-02-03 12:34:56.123456',
  '2026-02-03 12:34:56', '2026-02-03 12:34:56.123', 2026, 'sad', 'red,blue', b'1', b'101010101010', '{"a": [1, 2]}'`

export const MARIADB_BEFORE: string = `
${CREATE}
INSERT INTO things VALUES (1, ${THING});
INSERT INTO things (id, name, stamp3) VALUES (2, 'it''s empty', '2026-01-01 00:00:00.123');
INSERT INTO pairs VALUES ('x', 1, 'one'), ('y', 2, 'two');
INSERT INTO keyless VALUES ('first');
INSERT INTO secrets VALUES (1);
`

export const MARIADB_CHANGES: readonly string[] = [
  `INSERT INTO things VALUES (3, ${THING}); INSERT INTO things (id, name, stamp3) VALUES (4, 'empty', '2026-01-01 00:00:00.123')`,
  `UPDATE things SET name = 'new', price = -0.01, at6 = '1969-12-31 23:59:59.5', day = '1969-12-31', clock = '838:59:59' WHERE id = 3`,
  'UPDATE things SET id = 40 WHERE id = 4',
  'DELETE FROM things WHERE id < 3',
  `UPDATE pairs SET Value = 'changed'`,
  `UPDATE pairs SET b = 'z' WHERE a = 2`,
  `INSERT INTO keyless VALUES ('second')`,
  'INSERT INTO secrets VALUES (2)',
  'ALTER TABLE pairs ADD COLUMN more int DEFAULT 5',
  `INSERT INTO pairs VALUES ('w', 3, 'three', 6)`,
  'DELETE FROM keyless',
  `INSERT INTO things (id, name, stamp3) VALUES (99, '${END}', '2026-01-01 00:00:00.123'); INSERT INTO pairs VALUES ('${END}', 9, NULL, NULL); INSERT INTO keyless VALUES ('${END}')`,
]

export const MARIADB_TABLES: readonly string[] = ['things', 'pairs', 'keyless']
