// Builds DOM elements without parsing HTML, so stored data can only be rendered as text.

const svg = 'http://www.w3.org/2000/svg';
const svgTags = new Set(['svg', 'path', 'line', 'text', 'g', 'rect', 'circle', 'title', 'polyline']);

/** h('p.note', { hidden: true, on: { click } }, 'text', element, [more]) */
export function h(spec, properties, ...children) {
  const [tag, ...classes] = spec.split('.');
  const element = svgTags.has(tag) ? document.createElementNS(svg, tag) : document.createElement(tag);
  if (classes.length) {
    element.setAttribute('class', classes.join(' '));
  }
  for (const [name, value] of Object.entries(properties ?? {})) {
    if (name === 'on') {
      listen(element, value);
    } else if (name === 'value' || name === 'checked' || name === 'selected') {
      element[name] = value;
    } else if (value !== false && value !== null && value !== undefined) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  return add(element, ...children);
}

/** Appends children, flattening arrays and skipping null, undefined and false. */
export function add(element, ...children) {
  element.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false));
  return element;
}

const handlers = new WeakMap();

function listen(element, events) {
  const known = handlers.get(element) ?? {};
  for (const type of Object.keys(events)) {
    if (!(type in known)) {
      element.addEventListener(type, event => handlers.get(element)[type]?.(event));
    }
  }
  handlers.set(element, { ...known, ...events });
}

/** Patches an element in place to match another, preserving focus, selection and scroll position. */
export function morph(old, fresh) {
  if (old.nodeName !== fresh.nodeName || old.dataset?.key !== fresh.dataset?.key) {
    old.replaceWith(fresh);
    return;
  }
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== fresh.data) {
      old.data = fresh.data;
    }
    return;
  }
  for (const { name } of [...old.attributes]) {
    if (!fresh.hasAttribute(name) && name !== 'open') {
      old.removeAttribute(name);
    }
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) {
      old.setAttribute(name, value);
    }
  }
  if (handlers.has(fresh)) {
    listen(old, handlers.get(fresh));
  }
  const [before, after] = [[...old.childNodes], [...fresh.childNodes]];
  after.forEach((node, i) => i < before.length ? morph(before[i], node) : old.append(node));
  before.slice(after.length).forEach(node => node.remove());
}

/** Replaces an element's children, patching in place where possible. */
export function fill(element, ...children) {
  morph(element, add(element.cloneNode(false), ...children));
}

export const button = (text, click, properties = {}) => h(`button${properties.kind ? '.' + properties.kind : ''}`, {
  type: 'button', title: properties.title, disabled: properties.disabled, 'aria-label': properties.label, 'aria-pressed': properties.pressed, on: { click },
}, text);

export const link = (text, href, properties) => h('a', { href, ...properties }, text);

/** Isolates stored text, so that right-to-left characters cannot reorder the surrounding text. */
export const stored = text => h('bdi.stored', null, text);

/** Lists the first items of a longer list, and says how many there are besides. */
export const sample = (names, total = names.length, max = 20) => h('ul.sample', null,
  names.slice(0, max).map(name => h('li', null, stored(name))),
  total > max && h('li', null, `and ${total - max} more`));

export function notice(text, isBad = false) {
  const place = document.getElementById('notices');
  const note = h(`p${isBad ? '.bad' : ''}`, null, text);
  place.append(note);
  setTimeout(() => note.remove(), isBad ? 10_000 : 5_000);
}
