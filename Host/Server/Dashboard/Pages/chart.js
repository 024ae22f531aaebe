// An SVG line chart, with the same data as a table for screen readers.

import { h } from './dom.js';

const [height, left, bottom, top] = [190, 62, 22, 8];
const [wide, narrow] = [520, 330];
const [minute, hour] = [60_000, 3_600_000];

/** Samples are ten seconds apart, so a longer distance means that some are missing. */
const gapMin = 25_000;

/** Series are { name, points: [[milliseconds, value], ...] }. */
export function chart(title, series, format, none = 'No data yet.') {
  const filled = series.filter(({ points }) => points.some(([, value]) => value > 0));
  const shown = filled.length ? filled : series.filter(({ points }) => points.length > 1).slice(0, 1);
  if (shown.length === 0) {
    return h('figure', { 'data-key': title }, h('figcaption', null, title), h('p.note', null, none));
  }
  // Labels scale with the SVG, so narrow screens get a narrower viewBox to keep them legible.
  const isNarrow = matchMedia('(max-width: 720px)').matches;
  const width = isNarrow ? narrow : wide;
  const end = Date.now();
  const ticks = ticksOf(shown.flatMap(({ points }) => points.map(([, value]) => value)));
  const most = ticks.at(-1);
  // With less than an hour of data, shorten the time axis so that the data fills it.
  const length = Math.min(hour, Math.max(5 * minute, end - Math.min(...shown.flatMap(({ points }) => points.slice(0, 1).map(([at]) => at)))));
  const x = at => left + (width - left) * (1 - (end - at) / length);
  const y = value => top + (height - top - bottom) * (1 - value / most);
  // A single point is a line to itself, which shows as a dot.
  const line = points => (points.length === 1 ? [...points, ...points] : points).map(([at, value]) => `${x(at).toFixed(1)},${y(value).toFixed(1)}`).join(' ');
  const colour = one => `c${series.indexOf(one) % 6}`;
  const last = ({ points }) => end - points.at(-1)?.[0] < 2 * gapMin ? format(points.at(-1)[1]) : '\u2013';
  return h('figure', { 'data-key': title },
    h('figcaption', null, title),
    h('svg', { viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': `${title}: ${shown.map(one => `${one.name} ${last(one)}`).join(', ')}` },
      ticks.map(tick => h('g', null,
        h('line.grid', { x1: left, x2: width, y1: y(tick), y2: y(tick) }),
        h('text', { x: left - 6, y: y(tick) + 4, 'text-anchor': 'end' }, format(tick)))),
      (isNarrow ? [0, 0.5, 1] : [0, 0.25, 0.5, 0.75, 1]).map(part => h('text', { x: x(end - length * (1 - part)), y: height - 6, 'text-anchor': part === 0 ? 'start' : part < 1 ? 'middle' : 'end' }, clock(end - length * (1 - part)))),
      shown.map(one => stretchesOf(one.points.filter(([at]) => at >= end - length)).map(points =>
        h(`polyline.${colour(one)}`, { points: line(points) }, h('title', null, `${one.name}: ${last(one)}`))))),
    h('ul.legend', null, shown.map(one => h('li', null, h(`span.${colour(one)}`, { 'aria-hidden': 'true' }), `${one.name} `, h('strong', null, last(one))))),
    h('details', null, h('summary', null, 'As a table'), table(shown, format)));
}

const clock = at => new Date(at).toLocaleTimeString([], { hour: '2-digit', minute: '2-digit' });

/** Splits a series where samples are missing, so that no line bridges a gap. */
export function stretchesOf(points) {
  const starts = [...points.keys()].filter(i => i === 0 || points[i][0] - points[i - 1][0] > gapMin);
  return starts.map((start, i) => points.slice(start, starts[i + 1]));
}

/** Whole numbers, such as watchers, get whole ticks. */
export function ticksOf(values) {
  const most = ceiling(Math.max(0, ...values));
  return [0, most / 2, most].filter(tick => Number.isInteger(tick) || !values.every(Number.isInteger));
}

/** Rounds up to 1, 2 or 5 times a power of ten. */
function ceiling(value) {
  if (value <= 0) {
    return 1;
  }
  const unit = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(times => times * unit).find(round => round >= value);
}

function table(series, format) {
  const minuteOf = at => Math.floor(at / minute) * minute;
  const times = [...new Set(series.flatMap(({ points }) => points.map(([at]) => minuteOf(at))))].sort((a, b) => b - a).slice(0, 60);
  const at = (points, moment) => points.findLast(([time]) => minuteOf(time) === moment);
  return h('table', null,
    h('thead', null, h('tr', null, h('th', { scope: 'col' }, 'Minute'), series.map(({ name }) => h('th', { scope: 'col' }, name)))),
    h('tbody', null, times.map(time => h('tr', null,
      h('th', { scope: 'row' }, clock(time)),
      series.map(({ points }) => h('td', null, at(points, time) ? format(at(points, time)[1]) : '\u2013'))))));
}
