// Where Ottla's connector for PostgreSQL differs from Debezium's on purpose. A pattern matches a line of the form
// `RUN TOPIC COLUMN PART: OTTLA instead of DEBEZIUM`.

const columns = (names: string, rest: string): RegExp[] =>
  names.split(' ').map((name) => new RegExp(`^\\S+ \\S+ ${name.replaceAll(/[()[\]]/g, '\\$&')} ${rest}`))

const LOST = 'after .*: (?!null).* instead of null$'

export const KNOWN_DIFFERENCES: Readonly<Record<string, readonly RegExp[]>> = {
  'Debezium leaves out these arrays': columns(
    'interval[] money[] name[] point[] varbit[] varbit(1)[] xml[] amount[] stock[] price[]',
    '.* instead of nothing$',
  ),
  'for Debezium, an array of a domain has an unknown type': [/^strings \S+ (?:amount|stock|price)\[\] /],
  'Debezium sends null for these values': columns('box[] circle[] line[] lseg[] path[] polygon[]', LOST),
  'Debezium loses a name in the log': columns('name', 'after in log: ".*" instead of (?:null|"")$'),
  'Debezium sends null for the whole array if one of these elements is NULL': columns(
    'mood[] isbn[] tsvector[] pair[] int4multirange[] tsquery[] pg_lsn[] jsonpath[] cube[]',
    '(?:after .*,null\\] instead of null$|schema .* instead of .*"items":\\{"type":"string","optional":false)',
  ),
  'Debezium sends null for a large value of these types that has not changed': [
    /^\S+ public.large (?:numeric|varbit|polygon|bytea) after in log: (?!null).* instead of null$/,
    /^\S+ public.large (?:int2|float8|numeric|bool|bytea|date|timestamp|timestamptz|inet|mood)\[\] after in log: \[.* instead of null$/,
  ],
  'Debezium makes up a shape for a deleted row': columns(
    'box circle line lseg path polygon',
    'before in log: null instead',
  ),
  'the JDBC driver takes the scale -2 for 2046': columns(
    'numeric(3,-2) numeric(3,-2)[]',
    '.* instead of .*(?:2046|[\\w+/]{200})',
  ),
  'infinite dates are the ends of an int32, and not an overflow': [
    /^\S+ \S+ date after .*: (?:2147483647|-2147483648|"\+5881580-07-11Z"|"-5877641-06-23Z") instead/,
  ],
  'infinite timestamps in µs are the numbers that Debezium documents': [
    /^\S+ \S+ timestamp\S* after .*: (?:9223372036825200000|-9223372036832400000) instead/,
  ],
  'a value that its type cannot hold is a failure, and does not become the largest number': [
    /^\S+ \S+ (?:interval|timestamp) after .*: null instead of "9223372036854775807n"$/,
    /^connect \S+ (?:date|timestamp\S*) after .*: null instead of "?-?\d{10}/,
  ],
  'Debezium has another length for numeric in its snapshot than in its log': [
    /^types \S+ numeric(?:\[\])? schema in snapshot: .*"131089".* instead of/,
  ],
  'a key column that the value leaves out stays required': [
    /^hidden inn.seat \* key: .*"optional":true,"field":"hall"/,
  ],
}
