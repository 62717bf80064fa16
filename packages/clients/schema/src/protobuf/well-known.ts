/**
 * Types that every registry knows besides those of `google/protobuf`. Clients do not register the files with these
 * types, because the libraries for Protobuf have them.
 */
const enumeration = (name: string, first: string, others: string): string =>
  `enum ${name} { ${[first, ...others.split(' ')].map((value, number) => `${value} = ${number};`).join(' ')} }`

const message = (name: string, ...fields: readonly string[]): string => `message ${name} { ${numberFields(fields)} }`

const numberFields = (fields: readonly string[]): string =>
  fields.map((field, index) => `${field} = ${index + 1};`).join(' ')

const googleProtoFile = (text: string, ...imports: readonly string[]): string =>
  `syntax = "proto3"; package google.type; ${imports.map((path) => `import "${path}";`).join(' ')} ${text}`

const DAYS = 'MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY'
const MONTHS = 'JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER'
const PERIODS = 'DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR'
const TIME_FIELDS = ['int32 hours', 'int32 minutes', 'int32 seconds', 'int32 nanos']
const DATE_FIELDS = ['int32 year', 'int32 month', 'int32 day']

/** The text of each file. */
export const WELL_KNOWN_FILES: Readonly<Record<string, string>> = {
  'google/type/calendar_period.proto': googleProtoFile(
    enumeration('CalendarPeriod', 'CALENDAR_PERIOD_UNSPECIFIED', PERIODS),
  ),
  'google/type/color.proto': googleProtoFile(
    message('Color', 'float red', 'float green', 'float blue', 'google.protobuf.FloatValue alpha'),
    'google/protobuf/wrappers.proto',
  ),
  'google/type/date.proto': googleProtoFile(message('Date', ...DATE_FIELDS)),
  'google/type/datetime.proto': googleProtoFile(
    `message DateTime {
      ${numberFields([...DATE_FIELDS, ...TIME_FIELDS])}
      oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }
    }
    ${message('TimeZone', 'string id', 'string version')}`,
    'google/protobuf/duration.proto',
  ),
  'google/type/dayofweek.proto': googleProtoFile(enumeration('DayOfWeek', 'DAY_OF_WEEK_UNSPECIFIED', DAYS)),
  'google/type/decimal.proto': googleProtoFile(message('Decimal', 'string value')),
  'google/type/expr.proto': googleProtoFile(
    message('Expr', 'string expression', 'string title', 'string description', 'string location'),
  ),
  'google/type/fraction.proto': googleProtoFile(message('Fraction', 'int64 numerator', 'int64 denominator')),
  'google/type/interval.proto': googleProtoFile(
    message('Interval', 'google.protobuf.Timestamp start_time', 'google.protobuf.Timestamp end_time'),
    'google/protobuf/timestamp.proto',
  ),
  'google/type/latlng.proto': googleProtoFile(message('LatLng', 'double latitude', 'double longitude')),
  'google/type/localized_text.proto': googleProtoFile(message('LocalizedText', 'string text', 'string language_code')),
  'google/type/money.proto': googleProtoFile(message('Money', 'string currency_code', 'int64 units', 'int32 nanos')),
  'google/type/month.proto': googleProtoFile(enumeration('Month', 'MONTH_UNSPECIFIED', MONTHS)),
  'google/type/phone_number.proto': googleProtoFile(`message PhoneNumber {
    ${message('ShortCode', 'string region_code', 'string number')}
    oneof kind { string e164_number = 1; ShortCode short_code = 2; }
    string extension = 3;
  }`),
  'google/type/postal_address.proto': googleProtoFile(
    message(
      'PostalAddress',
      'int32 revision',
      'string region_code',
      'string language_code',
      'string postal_code',
      'string sorting_code',
      'string administrative_area',
      'string locality',
      'string sublocality',
      'repeated string address_lines',
      'repeated string recipients',
      'string organization',
    ),
  ),
  'google/type/quaternion.proto': googleProtoFile(
    message('Quaternion', 'double x', 'double y', 'double z', 'double w'),
  ),
  'google/type/timeofday.proto': googleProtoFile(message('TimeOfDay', ...TIME_FIELDS)),
  'confluent/meta.proto': `syntax = "proto3"; package confluent;
    ${message('Meta', 'string doc', 'map<string, string> params', 'repeated string tags', 'repeated Rule rules')}
    ${message('Rule', 'string name', 'string doc', 'string expr', 'string sql')}`,
  'confluent/type/decimal.proto': `syntax = "proto3"; package confluent.type;
    ${message('Decimal', 'bytes value', 'uint32 precision', 'int32 scale')}`,
  'confluent/type/variant.proto': `syntax = "proto3"; package confluent.type;
    ${message('Variant', 'bytes metadata', 'bytes value')}`,
  'confluent/types/decimal.proto': 'syntax = "proto3"; import public "confluent/type/decimal.proto";',
}
