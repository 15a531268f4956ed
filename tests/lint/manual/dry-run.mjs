// Follows the source of a test without running it. It evaluates constants, the tests' own functions, and what the Markdown reader
// returns. Everything else is unknown, so it starts no process and writes no file.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parse } from '@babel/parser';
import { Markdown, readPage } from '../../support/markdown.mjs';
import { read, ROOT } from '../files.mjs';
import { childrenOf, evaluate, evaluateBody } from './syntax.mjs';
import { bare, Closure, isKnown, isObject, originIn, originOf, partsOf, plain, Scope, traced, UNKNOWN } from './values.mjs';

/** Stands for the functions that read a file. */
const readFile = () => UNKNOWN;

const { ok, equal, notEqual, deepEqual, match, doesNotMatch, fail } = assert;
const ASSERTIONS = { ok, equal, notEqual, deepEqual, match, doesNotMatch, fail };
const MODULES = {
  'tests/support/markdown.mjs': { readPage, Markdown },
  'node:assert/strict': { default: ASSERTIONS },
  'node:path': { join: path.join, dirname: path.dirname },
  'node:url': { fileURLToPath },
  'node:fs': { readFileSync: readFile, existsSync: () => UNKNOWN },
  'node:fs/promises': { readFile },
};
const { entries, fromEntries, keys, values } = Object;
const GLOBALS = {
  undefined, Boolean, Number, RegExp, String, URL, JSON: { parse: JSON.parse, stringify: JSON.stringify }, Object: { entries, fromEntries, keys, values },
};

/** These only move values around, so they also work on values that are not known. */
const CONTAINER_FUNCTIONS = new Set([entries, keys, values, ...['at', 'concat', 'entries', 'every', 'filter', 'find', 'findIndex', 'flat', 'flatMap',
  'forEach', 'map', 'push', 'reduce', 'shift', 'slice', 'some', 'splice'].map((name) => Array.prototype[name])]);
const KEEP_RESULTS = new Set(['flatMap', 'map', 'reduce']);

const READER_METHOD = /^(sections?|codes?)$/;
const NAMES_PAGE = /\.md['"`]|['"`/]docs['"`/]/;
/** Marks a file that works on copies of the pages, whatever they contain. */
const EXEMPTION = '// lint/manual: ';
const UNSEEN = 'the check cannot tell what this takes from the manual: name the page, the heading and the block with constants';

const globals = new Scope(undefined, null);
for (const [name, value] of entries(GLOBALS)) globals.declare(name, value);

const callsReader = ({ callee }) => callee?.name === 'readPage' || READER_METHOD.test(callee?.property?.name);
const isPage = (value) => typeof value === 'string' && /^[\w./-]+\/[\w.-]+\.md$/.test(value) && existsSync(path.resolve(ROOT, value.replace(/^(\.\.\/)+/, '')));
const isPattern = (value) => typeof value === 'string' || value instanceof RegExp;
const isMissing = (value) => bare(value) === undefined || bare(value) === null;
const shortened = (text) => text.replaceAll(/\s+/g, ' ').replace(/(?<=^.{200}).+/, '…');

/** The file that a relative import names, if it belongs to the tests. */
export function resolveImport(specifier, importer) {
  const file = path.join(path.dirname(importer), specifier);
  if (!specifier.startsWith('.') || !/^(tests|client\/test)\/.*\.(m?js|ts)$/.test(file)) return undefined;
  return [file, file.replace(/\.js$/, '.ts')].find((candidate) => existsSync(path.join(ROOT, candidate)));
}

export class DryRun {
  #needs;
  #readers;
  #modules = new Map();
  /** The file whose top level is being evaluated. */
  #test;
  /** The functions that are being evaluated, and the calls that led there. */
  #stack = [];
  /** The functions that nothing has called yet. */
  #uncalled = new Map();
  #visited = new Set();
  /** The origin of the condition that led to the present branch. */
  #decision;

  /** `readers` is the set of the files that may read a page, or import one that does. Reports to `needs`, of ./needs.mjs. */
  constructor(readers, needs) {
    this.#readers = readers;
    this.#needs = needs;
  }

  /** Evaluates a file once, and returns its variables. */
  load(file) {
    if (this.#modules.has(file)) return this.#modules.get(file);
    const source = read(file);
    const plugins = [['estree', { classFeatures: true }], ...(file.endsWith('.ts') ? ['typescript'] : [])];
    const { program } = parse(source, { sourceType: 'module', attachComment: false, plugins });
    const scope = new Scope(globals, { file, source, program, url: pathToFileURL(path.join(ROOT, file)).href });
    scope.declare('process', { cwd: () => path.join(ROOT, file.startsWith('client/') ? 'client' : '.'), '...': UNKNOWN });
    this.#modules.set(file, scope);

    const importer = this.#test;
    this.#test = file;
    evaluate(this, program, scope);
    this.#test = importer;
    return scope;
  }

  /** Follows the functions that only unknown code calls, such as methods. Then reports each use of the reader that is still unseen. */
  finish() {
    for (const closure of this.#uncalled.values()) {
      const { file, source } = closure.scope.module;
      this.#test = file;
      if (source.includes('readPage') || NAMES_PAGE.test(source)) this.#callWithUnknowns(closure);
    }
    for (const scope of this.#modules.values()) {
      this.#test = scope.module.file;
      const nodes = /readPage|markdown\.mjs|\.(sections?|codes?)\(/.test(scope.module.source) ? [scope.module.program] : [];
      for (const node of nodes) {
        nodes.push(...childrenOf(node));
        if (callsReader(node) && !this.#visited.has(node)) this.#unseen(node, scope);
      }
    }
  }

  /** Returns a function that gives the exports of a module by their names. */
  import(specifier, scope) {
    const file = resolveImport(specifier, scope.module.file);
    const builtIn = MODULES[file ?? specifier];
    if (builtIn || !file) return (name) => builtIn?.[name] ?? UNKNOWN;
    const variables = this.load(file);
    return (name) => variables.get(name);
  }

  define(node, scope) {
    const closure = new Closure(node, scope);
    if (!this.#visited.has(node)) this.#uncalled.set(node, closure);
    return closure;
  }

  sourceOf(node, scope) {
    return scope.module.source.slice(node.start, node.end);
  }

  /** Evaluates a branch that `condition` has selected. */
  decidedBy(condition, follow) {
    const outer = this.#decision;
    this.#decision = originOf(condition);
    const result = follow();
    this.#decision = outer;
    return result;
  }

  /** The test fails here. That is a finding if the manual selected this branch. */
  fail(node, scope) {
    if (this.#decision) this.#lacks(this.#decision, this.#decision.expression, node, scope);
  }

  /** Returns a value that the test goes on to use. It is a finding if a search in the manual gave nothing. */
  required(value, node, scope) {
    if (!isMissing(value) || !originOf(value)) return value;
    this.#lacks(originOf(value), originOf(value).expression, node, scope);
    return UNKNOWN;
  }

  member(owner, key, node, scope) {
    const value = bare(this.required(owner, node, scope));
    if (value === UNKNOWN || isMissing(value) || value instanceof Closure || typeof key === 'symbol') return traced(UNKNOWN, originOf(owner));
    const origin = originOf(owner) && { ...originOf(owner), expression: this.sourceOf(node, scope) };
    if (value instanceof Markdown && origin && key === 'blocks') this.#take(origin, value.blocks, true);
    // Unknown code may have added a member to an object of the test.
    if (!origin && isObject(value) && !(key in value) && ('...' in value || value === ASSERTIONS || values(GLOBALS).includes(value))) return UNKNOWN;
    return traced(value[key], origin);
  }

  /** `site` is `{ target, self, args, node, scope }`. */
  call(site) {
    const { target, self, args, node, scope } = site;
    if (target instanceof Closure)
      return this.#matters(site) ? this.#callClosure(target, args.map((argument) => this.required(argument, node, scope)), self, site) : UNKNOWN;
    if (target === readFile || target === readPage) return this.#open(site);
    if (target === Markdown) return this.#parse(site);
    if (bare(self) instanceof Markdown) return this.#select(site);
    if (target === fail) this.fail(node, scope);
    else if (CONTAINER_FUNCTIONS.has(target)) return this.#callOnContainer(site);
    else if (typeof target === 'function' && isKnown(args) && (bare(self) === UNKNOWN || !Array.isArray(self) || isKnown(self))) return this.#callBuiltIn(site);

    // An unknown function may use its arguments, and call those that are functions.
    const isAssertion = self === ASSERTIONS;
    if (!isAssertion) args.forEach((argument) => this.required(argument, node, scope));
    if (!isAssertion && args.flat().some(isPage)) this.#unseen(node, scope);
    for (const part of partsOf(args))
      if (part instanceof Closure) this.#callWithUnknowns(part, site);
    return traced(UNKNOWN, originOf(self));
  }

  /** A function of another file than the readers matters only if it gets text of the manual, the name of a page, or a function. */
  #matters({ target, args, node }) {
    this.#visited.add(node);
    return this.#readers.has(target.scope.module.file) || partsOf(args).some((part) => originOf(part) || part instanceof Closure || isPage(part));
  }

  #callClosure(closure, args, self, site) {
    const { node, methods } = closure;
    if (methods) {
      const instance = Object.create(methods);
      if (methods.constructor instanceof Closure) this.#callClosure(methods.constructor, args, instance, site);
      return instance;
    }
    if (this.#stack.filter((frame) => frame.node === node).length > 1) return UNKNOWN;
    this.#visited.add(node);
    this.#uncalled.delete(node);
    this.#stack.push({ node, site });
    const result = this.decidedBy(UNKNOWN, () => evaluateBody(this, closure, args, self));
    this.#stack.pop();
    return node.generator ? UNKNOWN : result;
  }

  #callWithUnknowns(closure, site) {
    if (!closure.methods) this.#callClosure(closure, closure.node.params.map(() => UNKNOWN), UNKNOWN, site);
  }

  #callBuiltIn({ target, self, args, node, scope }) {
    const from = originIn([self, ...args]);
    const origin = from && { ...from, expression: this.#describe(node, scope, args) };
    // A test that looks for the fences itself may take any block.
    if (origin && args.some((argument) => !originOf(argument) && isPattern(argument) && String(argument).includes('```')))
      this.#take(origin, origin.pages.flatMap((page) => readPage(page).blocks), true);
    try {
      const result = node.type === 'NewExpression' ? Reflect.construct(target, plain(args)) : Reflect.apply(target, plain(self), plain(args));
      return traced(result, origin);
    } catch (error) {
      const reason = error.generatedMessage === false ? error.message.split('\n')[0] : `${origin?.expression} fails`;
      if (origin) this.#report(`${origin.pages.join(' or ')}: ${shortened(reason)}`, node, scope);
      return UNKNOWN;
    }
  }

  #callOnContainer(site) {
    const { target, self, args, node, scope } = site;
    const container = Array.isArray(self) ? self : args[0];
    if (!isObject(bare(container)) || '...' in container) return UNKNOWN;
    const origin = originOf(container) && { ...originOf(container), expression: this.sourceOf(node, scope) };
    let isCertain = true;
    const callback = (closure) => (...given) => {
      const result = this.#callClosure(closure, given.map((value, index) => (index === 0 ? traced(value, origin) : value)), UNKNOWN, site);
      if (KEEP_RESULTS.has(target.name)) return result;
      isCertain &&= bare(result) !== UNKNOWN;
      return bare(result) !== UNKNOWN && bare(result);
    };
    const adapt = (argument) => {
      if (target.name === 'push' || target.name === 'concat') return argument;
      if (argument instanceof Closure) return callback(argument);
      return typeof argument === 'function' ? (value) => (isKnown(value) ? argument(plain(value)) : UNKNOWN) : bare(argument);
    };
    try {
      const result = Reflect.apply(target, self, args.map((argument, index) => (target.name === 'reduce' && index > 0 ? argument : adapt(argument))));
      return traced(isCertain ? result : UNKNOWN, origin ?? (isMissing(result) ? originIn(container) : undefined));
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      return traced(UNKNOWN, origin);
    }
  }

  /** `readPage`, or a function that reads a file. */
  #open({ target, args: [name], node, scope }) {
    this.#visited.add(node);
    if (!isKnown(name)) {
      if (target === readPage || NAMES_PAGE.test(this.sourceOf(node, scope))) this.#unseen(node, scope);
      return UNKNOWN;
    }
    const file = path.relative(ROOT, path.resolve(ROOT, name instanceof URL ? fileURLToPath(name) : String(plain(name))));
    if (!file.endsWith('.md')) return UNKNOWN;
    if (!existsSync(path.join(ROOT, file))) return this.#report(`${file} does not exist`, node, scope);
    const origin = { pages: [file], expression: this.sourceOf(node, scope) };
    const page = readPage(file);
    return traced(target === readPage ? page : page.text, origin);
  }

  /** `new Markdown(text)`, where the text may be a changed page or several pages. */
  #parse({ args }) {
    const origin = originIn(args);
    if (isKnown(args)) return traced(new Markdown(...plain(args)), origin);
    if (!origin) return UNKNOWN;
    return traced(new Markdown(origin.pages.map((page) => readPage(page).text).join('')), origin);
  }

  /** A method of the reader. */
  #select({ target, self, args, node, scope }) {
    this.#visited.add(node);
    if (!originOf(self)) return isKnown(args) ? this.#callBuiltIn({ target, self, args, node, scope }) : UNKNOWN;
    if (!isKnown(args)) return this.#unseen(node, scope);
    const origin = { ...originOf(self), expression: this.sourceOf(node, scope) };
    try {
      const result = Reflect.apply(target, self, plain(args));
      this.#take(origin, self.blocks.filter(({ code }) => [result].flat().includes(code)), Array.isArray(result));
      return traced(result, origin);
    } catch (error) {
      return this.#report(error.message.split('\n')[0], node, scope);
    }
  }

  #take({ pages }, blocks, isList) {
    this.#needs.take(this.#test, pages, blocks, isList);
  }

  /** The source of a call, with the values of the variables that it searches for. */
  #describe(node, scope, args) {
    const searched = node.arguments.flatMap(({ type, name }, index) =>
      (type === 'Identifier' && isPattern(args[index]) ? [`, with ${name} = ${args[index]}`] : []));
    return this.sourceOf(node, scope) + searched.join('');
  }

  #lacks({ pages }, expression, node, scope) {
    this.#report(`${pages.join(' or ')} has nothing for ${shortened(expression)}`, node, scope);
  }

  #unseen(node, scope) {
    return scope.module.source.includes(EXEMPTION) ? UNKNOWN : this.#report(UNSEEN, node, scope);
  }

  /** Names the innermost line of the test, also if the finding is in a helper. */
  #report(text, node, scope) {
    const sites = [...this.#stack.map((frame) => frame.site).filter(Boolean), { node, scope }];
    const place = sites.findLast((site) => site.scope.module.file === this.#test) ?? sites.at(-1);
    const helper = place.node === node ? '' : ` (in ${scope.module.file}:${node.loc.start.line})`;
    this.#needs.report({ path: place.scope.module.file, line: place.node.loc.start.line, text: text + helper });
    return UNKNOWN;
  }
}
