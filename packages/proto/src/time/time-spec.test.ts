import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { formatTime, wallTimeAt, type Zone, formatZonedTime } from "./wall-time.ts";
import { parseTimeSpec } from "./time-spec.ts";

const utc: Zone = () => 0;
/** UTC+1, with daylight saving time (UTC+2) from March 29 to October 25, 2026. */
const DST_PERIOD = [Date.UTC(2026, 2, 29, 1), Date.UTC(2026, 9, 25, 1)] as const;
const centralEurope: Zone = (timeMs) =>
  timeMs >= DST_PERIOD[0] && timeMs < DST_PERIOD[1] ? 120 : 60;
const NOW = Date.UTC(2026, 11, 21, 13, 0, 3);

function parse(text: string, zone: Zone = centralEurope): string | number {
  const { value, error } = parseTimeSpec(text, { now: NOW, zone });
  if (value === undefined) return `! ${error}`;
  return value.revision ?? new Date(value.time ?? 0).toISOString();
}

test("parses common time formats and revisions", () => {
  const cases: readonly (readonly [text: string, meaning: string | number])[] = [
    ["1234", 1234],
    ["now", "2026-12-21T13:00:03.000Z"],
    ["10 min ago", "2026-12-21T12:50:03.000Z"],
    ["2h", "2026-12-21T11:00:03.000Z"],
    ["1h30m", "2026-12-21T11:30:03.000Z"],
    ["1 hour, 30 minutes ago", "2026-12-21T11:30:03.000Z"],
    ["1.5 Hours ago", "2026-12-21T11:30:03.000Z"],
    ["  2   days ago ", "2026-12-19T13:00:03.000Z"],
    ["@1782914400", "2026-07-01T14:00:00.000Z"],
    ["@1782914400.123456789", "2026-07-01T14:00:00.123Z"],
    ["@0", "1970-01-01T00:00:00.001Z"],
    ["2026-07-01 14:00 UTC", "2026-07-01T14:00:00.000Z"],
    ["2026-07-01 14:00:05.25 +0000 UTC", "2026-07-01T14:00:05.250Z"],
    ["2026-07-01 utc", "2026-07-01T00:00:00.000Z"],
    ["yesterday 14:00 UTC", "2026-12-20T14:00:00.000Z"],
    ["12:59UTC", "2026-12-21T12:59:00.000Z"],
    ["2026-07-01 14:00+02 UTC", '! "2026-07-01 14:00+02 UTC" is not a valid date or time'],
    ["1w", "2026-12-14T13:00:03.000Z"],
    ["yesterday 14:00", "2026-12-20T13:00:00.000Z"],
    ["yesterday at 9:05", "2026-12-20T08:05:00.000Z"],
    ["yesterday", "2026-12-19T23:00:00.000Z"],
    ["today", "2026-12-20T23:00:00.000Z"],
    ["13:59", "2026-12-21T12:59:00.000Z"],
    ["2026-07-01", "2026-06-30T22:00:00.000Z"],
    ["2026-07-01 14:00", "2026-07-01T12:00:00.000Z"],
    ["2026-07-01T14:00:05.25Z", "2026-07-01T14:00:05.250Z"],
    ["2026-07-01T14:00+0530", "2026-07-01T08:30:00.000Z"],
    ["2026-07-01 14:00 -03", "2026-07-01T17:00:00.000Z"],
    ["13/02/2026", "2026-02-12T23:00:00.000Z"],
    ["05.05.2026 12:00", "2026-05-05T10:00:00.000Z"],
  ];
  for (const [text, expected] of cases) assert.equal(parse(text), expected, text);
});

test("rejects ambiguous input and lists both interpretations", () => {
  assert.equal(
    parse("01/02/2026"),
    '! "01/02/2026" is ambiguous: specify "2026-01-02 00:00:00 +01:00" or "2026-02-01 00:00:00 +01:00"',
  );
  // Clocks were set back at 03:00.
  assert.equal(
    parse("2026-10-25 02:30"),
    '! "2026-10-25 02:30" is ambiguous: specify "2026-10-25 02:30:00 +02:00" or "2026-10-25 02:30:00 +01:00"',
  );
  assert.equal(parse("2026-10-25 02:30:00 +02:00"), "2026-10-25T00:30:00.000Z");
});

test("rejects other input with a reason", () => {
  for (const text of ["", "soon", "5M", "5 parsecs", "-2h", "1e3", "monday"]) {
    assert.match(String(parse(text)), /^! ".*" is neither a revision/, text);
  }
  assert.match(String(parse("0")), /is not a valid revision/);
  for (const text of ["2026-02-30", "2026-13-01", "25:00", "2026-03-29 02:30", "32/13/2026"]) {
    assert.match(String(parse(text)), /is not a valid date or time/, text);
  }
  for (const text of ["2027-01-01", "15:00", "2026-12-21T14:01:03.001+01:00"]) {
    assert.match(
      String(parse(text)),
      /is in the future: the current time is 2026-12-21 14:00:03 \+01:00/,
      text,
    );
  }
});

const FC_OPTIONS = { seed: 20_261_221, numRuns: 300 };
const pastTime = fc.integer({ min: Date.UTC(1970, 0, 3), max: NOW });

test("a timestamp formatted with its offset round-trips", async () => {
  const zones = fc.constantFrom(
    utc,
    centralEurope,
    () => -570,
    () => 345,
  );
  await fc.assert(
    fc.property(pastTime, zones, (timeMs, zone) => {
      const second = Math.floor(timeMs / 1000) * 1000;
      const parse = parseTimeSpec(formatZonedTime(second, zone), { now: NOW, zone: utc });
      assert.equal(parse.value?.time, second);
    }),
    FC_OPTIONS,
  );
});

test("a local time parses to a matching timestamp, or is rejected as ambiguous", async () => {
  await fc.assert(
    fc.property(pastTime, (timeMs) => {
      const formatted = formatTime(timeMs, centralEurope);
      const { value, error } = parseTimeSpec(formatted, { now: NOW, zone: centralEurope });
      if (value?.time === undefined) assert.match(error ?? "", /is ambiguous/);
      else assert.equal(formatTime(value.time, centralEurope), formatted);
    }),
    FC_OPTIONS,
  );
});

test("arbitrary input never throws or yields a future time", async () => {
  const word = fc.constantFrom(
    "1",
    "02",
    "2026",
    "/",
    "-",
    ":",
    " ",
    "ago",
    "h",
    "min",
    "today",
    "T",
    "Z",
    "+",
  );
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.string(),
        fc.array(word).map((words) => words.join("")),
      ),
      (text) => {
        const { value, error } = parseTimeSpec(text, { now: NOW, zone: centralEurope });
        assert.ok(value === undefined ? error !== "" : (value.time ?? 0) <= NOW);
      },
    ),
    FC_OPTIONS,
  );
});

test("wallTimeAt applies the zone's offset", () => {
  const { hour, minute, day } = wallTimeAt(NOW, () => 345);
  assert.deepEqual([day, hour, minute], [21, 18, 45]);
});
