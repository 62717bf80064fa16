// Where Ottla's connector for MySQL differs from Debezium's on purpose. A pattern matches a line of the form
// `RUN TOPIC COLUMN PART: OTTLA instead of DEBEZIUM`.

export const KNOWN_DIFFERENCES: Readonly<Record<string, readonly RegExp[]>> = {
  'Debezium takes a default as the statement writes it, with its escapes and without padding': [
    /^\S+ shop.(?:late_)?defaults (?:binary\(3\)|char\(3\)_charset_binary) /,
    /^\S+ shop.(?:late_)?defaults (?:n?char\(4\)|varchar\(300\)) .*ä'b.* instead of .*ä''b/,
    /^\S+ shop.defaults char\(2\)_charset_\w+ .*ä😀.* instead of .*"[\dA-F]{11}/,
  ],
  'Debezium takes the default of a timestamp in the time zone of the server for UTC': [
    /^\S+ shop.defaults timestamp\S* .*T12:34:56.* instead of .*T21:34:56/,
  ],
  'Debezium has other types in a statement of the log than in its snapshot': [
    /^\S+ shop.late_\w+ (?:real|char\(3\)_charset_binary) /,
  ],
  "Debezium's snapshot has only six digits of a float": [/ float\S* after in snapshot: 1.2345678 instead of 1.23457$/],
  'a timestamp has all its digits in the snapshot too, so its key stays the same': [
    / timestamp\(\d\) after in snapshot: "([\d:T-]+)(?:\.0+Z" instead of "\1|\.10+Z" instead of "\1\.1)Z"$/,
  ],
  'a double in JSON has its shortest form': [/ json after in log: "\[1e\+100,-0.0,0.00001,12345678.5\]" instead of/],
  'the year 0000 is 0, and not 1900 in the log and 2000 in the snapshot': [
    / year after .*: 0 instead of (?:1900|2000)$/,
  ],
}
