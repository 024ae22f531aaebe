// A page of the manual that a finding names. Its Markdown is shown as text, under headings that a link can lead to.

import { ApiError } from './api.js';
import { add, h, link } from './dom.js';
import { to } from './links.js';

/** Splits Markdown into { title, anchor, text }, with the anchors that GitHub gives to headings. */
export function sectionsOf(markdown) {
  const headings = [...markdown.matchAll(/^```[^]*?^```|^#+ (.*)/gm)].filter(([, title]) => title);
  return headings.map(({ 0: line, 1: title, index }, i) => ({
    title,
    anchor: title.toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-'),
    text: markdown.slice(index + line.length, headings[i + 1]?.index).trim(),
  }));
}

function linked(text, page) {
  const parts = text.split(/\[([^\]]+)\]\(([^)\s]+)\)/);
  const target = relative => new URL(relative, `manual:/${page}`).href.replace(/^manual:\//, '');
  return parts.map((part, i) => i % 3 === 0 ? part
    : i % 3 === 1 && link(part, to('manual', { page: target(parts[i + 1]) })));
}

export default async function render(content, where, signal) {
  const [page, wanted] = where.text('page').split('#');
  const response = /^docs\/[\w/-]+\.md$/.test(page) && await fetch(page, { signal });
  if (!response.ok) {
    throw new ApiError(`the dashboard does not include ${page}`, 5, 404);
  }
  const parts = sectionsOf(await response.text()).map(({ title, anchor, text }, i) =>
    [h(i ? 'h2' : 'h1', { tabindex: -1, 'data-wanted': anchor === wanted }, title),
      text ? h('pre', null, linked(text, page)) : null]);
  add(content, h('div.manual', null, parts));
  content.querySelector('[data-wanted]')?.scrollIntoView();
}
