/** Formats dates and times for display. */

import { cell } from 'outvote-client/browser';

/**
 * The formats built so far. They are slow to build, so each is built on first use. A format keeps
 * its time zone, so a change of zone replaces this map, which also updates every displayed time.
 */
const formats = cell(new Map<Intl.DateTimeFormatOptions, Intl.DateTimeFormat>());

function formatter(options: Intl.DateTimeFormatOptions): Pick<Intl.DateTimeFormat, 'format'> {
  return {
    format(date) {
      const built = formats.value.get(options) ?? new Intl.DateTimeFormat(undefined, options);
      formats.value.set(options, built);
      return built.format(date);
    },
  };
}

/** Checks whether the device has moved to another time zone. Browsers have no event for that. */
export function followTimeZone(): void {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  if ([...formats.value].some(([options, built]) => !options.timeZone && built.resolvedOptions().timeZone !== timeZone)) {
    formats.value = new Map();
  }
}

const CLOCK = formatter({ hour: 'numeric', minute: '2-digit' });
const WEEKDAY = formatter({ weekday: 'long' });
const SHORT_WEEKDAY = formatter({ weekday: 'short' });
const DATE = formatter({ day: 'numeric', month: 'long' });
const SHORT_DATE = formatter({ day: 'numeric', month: 'short' });
const YEAR = formatter({ day: 'numeric', month: 'long', year: 'numeric' });
const DEADLINE = formatter({ weekday: 'long', day: 'numeric', month: 'long' });
const DAY_MS = 24 * 3_600 * 1_000;

/**
 * Converts microseconds to a `Date`. An invalid timestamp, which a liar could send, becomes 1970.
 */
function moment(timeUs: number): Date {
  const date = new Date(timeUs / 1_000);
  return Number.isNaN(date.valueOf()) ? new Date(0) : date;
}

export function clock(timeUs: number): string {
  return CLOCK.format(moment(timeUs));
}

export function machineTime(timeUs: number): string {
  return moment(timeUs).toISOString();
}

/** Returns the start of this time's day in the local time zone, in milliseconds. */
export function dayOf(timeUs: number): number {
  // The result depends on the time zone.
  void formats.value;
  return moment(timeUs).setHours(0, 0, 0, 0);
}

/** Returns the number of calendar days between this time and now. */
function daysAgo(timeUs: number, nowMs = Date.now()): number {
  return Math.round((new Date(nowMs).setHours(0, 0, 0, 0) - dayOf(timeUs)) / DAY_MS);
}

/** Formats an unambiguous date that includes the year. */
export function fullDate(timeUs: number): string {
  return YEAR.format(moment(timeUs));
}

/** Returns the label of the separator between two days of messages. */
export function dayName(timeUs: number, nowMs = Date.now()): string {
  const ago = daysAgo(timeUs, nowMs);
  if (ago === 0) {
    return 'Today';
  }
  const isThisYear = moment(timeUs).getFullYear() === new Date().getFullYear();
  return (ago > 0 && ago < 7 ? WEEKDAY : isThisYear ? DATE : YEAR).format(moment(timeUs));
}

/** Formats a future deadline, such as "Sunday 27 December, 18:00". */
export function deadline(timeUs: number): string {
  return `${DEADLINE.format(moment(timeUs))}, ${clock(timeUs)}`;
}

/** Formats a deadline briefly for a list, such as "Friday". */
export function lastDay(timeUs: number): string {
  const ahead = -daysAgo(timeUs);
  return ahead === 0 ? clock(timeUs) : (ahead > 0 && ahead < 7 ? WEEKDAY : DATE).format(moment(timeUs));
}

/** Formats a past time in the shortest form, for lists. */
export function shortTime(timeUs: number, nowMs = Date.now()): string {
  const ago = daysAgo(timeUs, nowMs);
  if (ago === 0) {
    return Math.abs(nowMs - timeUs / 1_000) < 60_000 ? 'now' : clock(timeUs);
  }
  return (ago > 0 && ago < 7 ? SHORT_WEEKDAY : SHORT_DATE).format(moment(timeUs));
}

const ELSEWHERE = formatter({ dateStyle: 'medium', timeStyle: 'short', timeZone: 'UTC' });

/**
 * Formats an imported message's original time without converting it, because its time zone is
 * unknown.
 */
export function originalTime(timeUs: number): string {
  return ELSEWHERE.format(moment(timeUs));
}

/** Formats a time for use in a sentence, such as "today at 19:42". */
export function fullTime(timeUs: number, nowMs = Date.now()): string {
  return `${dayName(timeUs, nowMs).replace('Today', 'today')} at ${clock(timeUs)}`;
}
