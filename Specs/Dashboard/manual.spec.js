import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { page } from './browser.js';

const { sectionsOf } = await page('manual');

test('Links_of_the_findings_lead_to_their_headings', () => {
  const findings = new URL('../../docs/reference/diagnose.md', import.meta.url);
  const links = [...readFileSync(findings, 'utf8').matchAll(/\]\(([\w./-]+\.md)#([^)]+)\)/g)];
  assert.notEqual(links.length, 0);
  for (const [, file, wanted] of links) {
    const sections = sectionsOf(readFileSync(new URL(file, findings), 'utf8'));
    assert.ok(sections.some(({ anchor }) => anchor === wanted), `${file}#${wanted}`);
  }
});

test('Comment_in_a_code_block_is_no_heading', () => {
  assert.deepEqual(sectionsOf('# A\n```sh\n# b\n```\n## C d\ne').map(({ anchor }) => anchor), ['a', 'c-d']);
});
