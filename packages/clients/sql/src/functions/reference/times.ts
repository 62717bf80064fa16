import type { Category } from './entry.ts'

export const times: Category = {
  title: 'Dates and times',
  type: 'SCALAR',
  entries: {
    convert_tz: {
      signatures: ['(time TIMESTAMP, from_zone STRING, to_zone STRING) -> TIMESTAMP'],
      description: 'Converts a wall-clock time from one time zone to another.',
      example: {
        expression: "convert_tz('2026-02-14 08:00', 'Europe/Oslo', 'Asia/Tokyo')",
        result: '"2026-02-14T16:00:00.000Z"',
      },
    },
    date_diff: {
      signatures: ['(unit STRING, start TIMESTAMP, end TIMESTAMP) -> BIGINT'],
      description:
        'Counts the whole units between two times. The unit is `millisecond`, `second`, `minute`, `hour` or `day`.',
      example: { expression: "date_diff('hour', '2026-02-14 08:00', '2026-02-14 10:59')", result: '2' },
    },
    date_part: {
      signatures: ['(part STRING, time TIMESTAMP) -> DECIMAL'],
      description:
        'Returns the `year`, `month`, `day`, `dow` (Sunday is 0), `hour`, `minute`, `second` or `epoch` (seconds) in UTC. Also written `extract(hour from time)`.',
      example: { expression: "date_part('month', '2026-02-14')", result: '2' },
    },
    date_trunc: {
      signatures: ['(unit STRING, time TIMESTAMP) -> TIMESTAMP'],
      description: 'Rounds down to the `year`, `month`, `week` (Monday), `day`, `hour`, `minute` or `second` in UTC.',
      example: { expression: "date_trunc('hour', '2026-02-14 08:45')", result: '"2026-02-14T08:00:00.000Z"' },
    },
    dateadd: {
      signatures: ['(unit TIMEUNIT, count INTEGER, date DATE) -> DATE'],
      description: 'Adds an interval to a date.',
      example: { expression: "dateadd(days, 15, '2026-02-14')", result: '"2026-03-01"' },
    },
    datesub: {
      signatures: ['(unit TIMEUNIT, count INTEGER, date DATE) -> DATE'],
      description: 'Subtracts an interval from a date.',
      example: { expression: "datesub(days, 14, '2026-02-14')", result: '"2026-01-31"' },
    },
    datetostring: {
      signatures: ['(days INTEGER, pattern STRING) -> STRING'],
      description: 'Formats a number of days since 1970-01-01.',
      example: { expression: "datetostring(31, 'yyyy-MM-dd')", result: '"1970-02-01"' },
    },
    format_date: {
      signatures: ['(date DATE, pattern STRING) -> STRING'],
      description: 'Formats a date.',
      example: { expression: "format_date('2026-02-14', 'EEE, d MMM yyyy')", result: '"Sat, 14 Feb 2026"' },
    },
    format_time: {
      signatures: ['(time TIME, pattern STRING) -> STRING'],
      description: 'Formats a time of day.',
      example: { expression: "format_time('20:15:00', 'h:mm a')", result: '"8:15 PM"' },
    },
    format_timestamp: {
      signatures: ['(time TIMESTAMP, pattern STRING, [zone STRING]) -> STRING'],
      description: 'Formats a timestamp in a time zone, UTC by default.',
      example: {
        expression: "format_timestamp('2026-02-14 08:00', 'dd.MM. HH:mm', 'Europe/Oslo')",
        result: '"14.02. 09:00"',
      },
    },
    from_days: {
      signatures: ['(days INTEGER) -> DATE'],
      description: 'Converts days since 1970-01-01 to a date.',
      example: { expression: 'from_days(31)', result: '"1970-02-01"' },
    },
    from_unixtime: {
      signatures: ['(ms BIGINT) -> TIMESTAMP'],
      description: 'Converts milliseconds since the epoch to a timestamp.',
      example: { expression: 'from_unixtime(1700000000000)', result: '"2023-11-14T22:13:20.000Z"' },
    },
    now: {
      signatures: ['() -> TIMESTAMP'],
      description: 'Returns the current wall-clock time, so a replay gives a different result.',
      example: { expression: "now() > '2020-01-01'", result: 'true' },
    },
    parse_date: {
      signatures: ['(text STRING, pattern STRING) -> DATE'],
      description: 'Parses a date. The pattern must match the whole text.',
      example: { expression: "parse_date('14/02/2026', 'dd/MM/yyyy')", result: '"2026-02-14"' },
    },
    parse_time: {
      signatures: ['(text STRING, pattern STRING) -> TIME'],
      description: 'Parses a time of day. The pattern must match the whole text.',
      example: { expression: "parse_time('8:15 PM', 'h:mm a')", result: '"20:15:00.000"' },
    },
    parse_timestamp: {
      signatures: ['(text STRING, pattern STRING, [zone STRING]) -> TIMESTAMP'],
      description: 'Parses a timestamp. Text without an offset is read in the given time zone, UTC by default.',
      example: {
        expression: "parse_timestamp('14.02.2026 09:00', 'dd.MM.yyyy HH:mm', 'Europe/Oslo')",
        result: '"2026-02-14T08:00:00.000Z"',
      },
    },
    stringtodate: {
      signatures: ['(text STRING, pattern STRING) -> INTEGER'],
      description: 'Like `parse_date`, but returns days since 1970-01-01.',
      example: { expression: "stringtodate('01/02/1970', 'dd/MM/yyyy')", result: '31' },
    },
    stringtotimestamp: {
      signatures: ['(text STRING, pattern STRING, [zone STRING]) -> BIGINT'],
      description: 'Like `parse_timestamp`, but returns milliseconds since the epoch.',
      example: { expression: "stringtotimestamp('1970-01-01 00:01', 'yyyy-MM-dd HH:mm')", result: '60000' },
    },
    timeadd: {
      signatures: ['(unit TIMEUNIT, count INTEGER, time TIME) -> TIME'],
      description: 'Adds an interval to a time of day, wrapping around at midnight.',
      example: { expression: "timeadd(hours, 2, '23:30:00')", result: '"01:30:00.000"' },
    },
    timestampadd: {
      signatures: ['(unit TIMEUNIT, count INTEGER, time TIMESTAMP) -> TIMESTAMP'],
      description: 'Adds an interval to a timestamp. Also written `time + 90 minutes`.',
      example: { expression: "timestampadd(minutes, 90, '2026-02-14 08:00')", result: '"2026-02-14T09:30:00.000Z"' },
    },
    timestampsub: {
      signatures: ['(unit TIMEUNIT, count INTEGER, time TIMESTAMP) -> TIMESTAMP'],
      description: 'Subtracts an interval from a timestamp. Also written `time - 90 minutes`.',
      example: { expression: "timestampsub(minutes, 90, '2026-02-14 08:00')", result: '"2026-02-14T06:30:00.000Z"' },
    },
    timesub: {
      signatures: ['(unit TIMEUNIT, count INTEGER, time TIME) -> TIME'],
      description: 'Subtracts an interval from a time of day, wrapping around at midnight.',
      example: { expression: "timesub(hours, 2, '01:30:00')", result: '"23:30:00.000"' },
    },
    unix_date: {
      signatures: ['([date DATE]) -> INTEGER'],
      description: 'Returns the days from 1970-01-01 to a date, today by default.',
      example: { expression: "unix_date('1970-02-01')", result: '31' },
    },
    unix_timestamp: {
      signatures: ['([time TIMESTAMP]) -> BIGINT'],
      description: 'Returns the milliseconds from the epoch to a timestamp, now by default.',
      example: { expression: "unix_timestamp('1970-01-01 00:01')", result: '60000' },
    },
  },
}
