// The charts of a table: its growth, and the sizes of its files. page.js has what all views share.
'use strict';

// The area inside the axes, in a drawing of 320 by 180.
const kPlot = {left: 62, right: 306, top: 10, bottom: 140};
// From a share of an axis, 0 to 1, to a coordinate.
const plotX = (share) => (kPlot.left + share * (kPlot.right - kPlot.left)).toFixed(1);
const plotY = (share) => (kPlot.bottom - share * (kPlot.bottom - kPlot.top)).toFixed(1);

// An axis from zero to a round number at or above `most`. Its ticks are [share, label].
function valueAxis(most, isBytes) {
  const unit = isBytes ? 1024 ** Math.floor(Math.log2(most) / 10) : 1;
  const power = 10 ** Math.floor(Math.log10(Math.max(most / unit / 4, 1)));
  const step = unit * power * [1, 2, 5, 10].find((factor) => 4 * unit * power * factor >= most);
  const steps = Math.ceil(most / step);
  const label = (value) => isBytes ? size(value).replace('.0', '') : value.toLocaleString('en', {notation: 'compact'});
  return {top: steps * step, ticks: Array.from({length: steps + 1}, (_, i) => [i / steps, label(i * step)])};
}

// Two or three ticks at round times in UTC, labelled as precisely as their distance needs.
function timeAxis(begin, length) {
  const [second, minute, hour, day] = [1e3, 60e3, 3600e3, 86400e3];
  const steps = [1, 2, 5, 10, 20, 50, 100, 200, 500,
    ...[second, minute].flatMap((unit) => [1, 2, 5, 10, 15, 30].map((n) => n * unit)),
    ...[1, 2, 3, 6, 12].map((n) => n * hour)];
  const step = day * Math.floor(length / 2 / day) || (steps.findLast((one) => 2 * one <= length) ?? 1);
  const [from, to] = step >= day ? [0, 10] : [11, step >= minute ? 16 : step >= second ? 19 : 23];
  const text = (time) => new Date(time).toISOString();
  const ticks = [];
  for (let time = Math.ceil(begin / step) * step; time <= begin + length; time += step) {
    ticks.push([(time - begin) / length, text(time).slice(from, to)]);
  }
  return {ticks: ticks.length > 3 ? ticks.filter((_, i) => i % 2 === 0) : ticks,
    title: step >= day ? 'date (UTC)' : `time (UTC), from ${text(begin).slice(0, 10)}`};
}

function chart(marks, x, y, caption) {
  const {left, right, top, bottom} = kPlot;
  return make('figure', {}, drawing([
    ...y.ticks.flatMap(([share, label]) => [['path', {class: 'rule', d: `M${left} ${plotY(share)}H${right}`}],
      ['text', {class: 'y', x: left - 6, y: plotY(share)}, label]]),
    ...marks,
    ['path', {class: 'axis', d: `M${left} ${top}V${bottom}H${right}`}],
    ...x.ticks.flatMap(([share, label]) => [['path', {class: 'axis', d: `M${plotX(share)} ${bottom}v4`}],
      ['text', {class: 'x', x: plotX(share), y: bottom + 17}, label]]),
    ['text', {class: 'title', x: plotX(.5), y: bottom + 34}, x.title],
  ], {class: 'plot', viewBox: '0 0 320 180'}), make('figcaption', {}, caption));
}

// A value over time, as steps: it stays until the next moment. Null if it was always zero.
// Where only bounds are known, `value` is the lower one, and a dashed line shows the upper one.
function growth(name, moments, end, value, text, upper = value) {
  const most = Math.max(...moments.map(upper));
  if (most <= 0) {
    return null;
  }
  // Clients' clocks may differ, so a later snapshot can have an earlier time. It is drawn at that of the one before.
  const begin = Date.parse(moments[0].time);
  let reached = begin;
  const times = moments.map((moment) => reached = Math.max(reached, Date.parse(moment.time) || 0));
  const length = Math.max(Math.max(reached, Date.parse(end) || 0) - begin, 1);
  const y = valueAxis(most, text === size);
  const steps = (of) => `M${plotX(0)} ${plotY(0)}` +
    moments.map((moment, i) => `H${plotX((times[i] - begin) / length)}V${plotY(of(moment) / y.top)}`).join('') + `H${plotX(1)}`;
  const path = steps(value);
  const isExact = moments.every((moment) => value(moment) === upper(moment));
  const last = moments[moments.length - 1];
  return chart([['path', {class: 'area', d: `${path}V${plotY(0)}Z`}], ['path', {class: 'line', d: path}],
    ...isExact ? [] : [['path', {class: 'line', 'stroke-dasharray': '4 4', d: steps(upper)}]]],
    timeAxis(begin, length), y, `${name}: ${between(value(last), upper(last), text)}` +
      (!isExact ? '; within merged files, between the two lines' : value(last) < most ? `, peak ${text(most)}` : ''));
}

// A histogram with a bar for each power of two.
function sizes(all) {
  const first = Math.log2(all[0].from);
  const places = Math.log2(all[all.length - 1].from) - first + 1;
  const y = valueAxis(Math.max(...all.map((one) => one.files)), false);
  const bars = all.map((one) => {
    const place = Math.log2(one.from) - first;
    const [from, to] = [plotX((place + .1) / places), plotX((place + .9) / places)];
    return ['path', {class: 'bar', d: `M${from} ${plotY(0)}V${plotY(one.files / y.top)}H${to}V${plotY(0)}Z`}];
  });
  const ticks = [];
  for (let place = 0; place <= places; place += Math.ceil(places / 4)) {
    ticks.push([place / places, size(2 ** (first + place)).replace('.0', '')]);
  }
  const usual = all.reduce((a, b) => b.files > a.files ? b : a);
  return chart(bars, {ticks, title: 'file size'}, y,
    `Files by size: most have ${size(usual.from)} to ${size(2 * usual.from)}`);
}
