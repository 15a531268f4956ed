// tests/support/markdown.mjs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Markdown } from '../../support/markdown.mjs';

const page = new Markdown(`# Page

## 1. Install

~~~sh
## not a heading
echo '[not](a-link)'
~~~

### With \`apt\`

- A list:

  ~~~ini name=settings
  a = 1
  ~~~

## 2. Check

See [this](a.html#b), ![that](c.svg) and <img src="d.png">, but not \`[e](e)\`. <a id="own"></a>

~~~sh
true
~~~

## 2. Check
`);

test('a section ends at the next heading of its level, and a comment in code is none', () => {
  const section = page.section(/^1\. /);
  assert.equal(section.title, '1. Install');
  assert.deepEqual(section.blocks.map(({ language, name }) => [language, name]), [['sh', undefined], ['ini', 'settings']]);
  assert.deepEqual(section.intro.codes(), ["## not a heading\necho '[not](a-link)'\n"]);
  assert.deepEqual(section.codes('ini'), ['a = 1\n']);
});

test('a missing or ambiguous section is an error', () => {
  assert.throws(() => page.section('Install'), /must have one heading "Install", but has 0/);
  assert.throws(() => page.section('2. Check'), /but has 2/);
});

test('links and anchors come from the prose only', () => {
  assert.deepEqual(page.links, ['a.html#b', 'c.svg', 'd.png']);
  assert.deepEqual(page.anchors, ['page', '1-install', 'with-apt', '2-check', '2-check-1', 'own']);
  assert.deepEqual(page.spans, ['apt', '[e](e)']);
});
