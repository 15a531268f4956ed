// What a dry run does with each kind of statement and expression. Where a condition is unknown, it takes both branches, and a loop
// over unknown values has one turn. Syntax that is not listed has an unknown value, but its parts are still evaluated.
import { bare, Closure, isKnown, isObject, originIn, originOf, Scope, traced, UNKNOWN } from './values.mjs';

const OPERATORS = {
  '===': (a, b) => a === b, '!==': (a, b) => a !== b, '<': (a, b) => a < b, '>': (a, b) => a > b, '<=': (a, b) => a <= b, '>=': (a, b) => a >= b,
  '+': (a, b) => a + b, '-': (a, b) => a - b, '*': (a, b) => a * b,
};
const NEEDS_RIGHT_SIDE = { '&&': (left) => Boolean(left), '||': (left) => !left, '??': (left) => left === undefined || left === null };

/** What a statement gives if the rest of its block does not run. */
const LEAVES = Symbol('leaves the block');

export const childrenOf = (node) => [].concat(...Object.values(node)).filter((child) => typeof child?.type === 'string');

export function evaluate(run, node, scope) {
  if (Object.hasOwn(RULES, node.type)) return RULES[node.type](run, node, scope);
  for (const child of childrenOf(node)) evaluate(run, child, scope);
  return UNKNOWN;
}

/** Runs the body of a function. Its result is known only if it reaches a single `return`. */
export function evaluateBody(run, { node, scope: outer }, args, self) {
  const scope = new Scope(outer);
  const results = [];
  scope.declare('return', results);
  if (node.type !== 'ArrowFunctionExpression') scope.declare('this', self);
  bindAll(run, node.params, args, scope);
  if (node.body.type !== 'BlockStatement') return evaluate(run, node.body, scope);
  evaluate(run, node.body, scope);
  return results.length > 1 ? traced(UNKNOWN, originIn(results)) : results[0];
}

function keyOf(run, node, scope) {
  const key = node.key ?? node.property;
  return node.computed ? bare(evaluate(run, key, scope)) : key.name ?? key.value ?? `#${key.id.name}`;
}

/** The elements of an array or of another known iterable. */
function elementsOf(value) {
  if (!isObject(bare(value)) || !value[Symbol.iterator]) return undefined;
  return [...value].map((element) => traced(element, originOf(value)));
}

function evaluateAll(run, nodes, scope) {
  const values = [];
  for (const node of nodes) {
    if (node?.type === 'SpreadElement') {
      const list = run.required(evaluate(run, node.argument, scope), node, scope);
      values.push(...elementsOf(list) ?? [traced(UNKNOWN, originOf(list))]);
    } else {
      values.push(node && evaluate(run, node, scope));
    }
  }
  return values;
}

function bindAll(run, patterns, values, scope, missing = undefined) {
  patterns.forEach((pattern, index) => {
    if (pattern?.type === 'RestElement') bind(run, pattern.argument, bare(missing) === UNKNOWN ? missing : values.slice(index), scope);
    else if (pattern) bind(run, pattern, index < values.length ? values[index] : missing, scope);
  });
}

function bind(run, pattern, value, scope) {
  if (pattern.type === 'Identifier') {
    scope.declare(pattern.name, value);
  } else if (pattern.type === 'AssignmentPattern') {
    const fallback = [undefined, UNKNOWN].includes(bare(value)) ? evaluate(run, pattern.right, scope) : undefined;
    bind(run, pattern.left, bare(value) === undefined ? fallback : value, scope);
  } else if (pattern.type === 'ArrayPattern') {
    const elements = elementsOf(run.required(value, pattern, scope));
    bindAll(run, pattern.elements, elements ?? [], scope, traced(elements ? undefined : UNKNOWN, originOf(value)));
  } else if (pattern.type === 'ObjectPattern') {
    for (const property of pattern.properties) {
      if (property.type === 'RestElement') bind(run, property.argument, UNKNOWN, scope);
      else bind(run, property.value, run.member(value, keyOf(run, property, scope), pattern, scope), scope);
    }
  }
}

function block(run, statements, scope) {
  for (const statement of statements) {
    const node = statement.declaration ?? statement;
    if (node.type === 'FunctionDeclaration' && node.id) scope.declare(node.id.name, run.define(node, scope));
  }
  return statements.some((statement) => evaluate(run, statement, scope) === LEAVES) ? LEAVES : undefined;
}

function branch(run, { test, consequent, alternate }, scope) {
  const condition = evaluate(run, test, scope);
  const follow = (node) => (node ? evaluate(run, node, scope) : undefined);
  if (bare(condition) === UNKNOWN) return traced(UNKNOWN, originIn([follow(consequent), follow(alternate)]));
  return run.decidedBy(condition, () => follow(bare(condition) ? consequent : alternate));
}

function loop(run, node, scope) {
  const list = run.required(evaluate(run, node.right, scope), node.right, scope);
  const elements = (node.type === 'ForOfStatement' && elementsOf(list)) || [traced(UNKNOWN, originOf(list))];
  for (const element of elements) {
    const turn = new Scope(scope);
    bind(run, node.left.declarations?.[0].id ?? node.left, element, turn);
    evaluate(run, node.body, turn);
  }
}

function call(run, node, scope) {
  const { callee } = node;
  const isMethod = callee.type === 'MemberExpression';
  const self = isMethod ? evaluate(run, callee.object, scope) : UNKNOWN;
  if (isMethod && callee.optional && NEEDS_RIGHT_SIDE['??'](bare(self))) return UNKNOWN;
  const target = isMethod ? run.member(self, keyOf(run, callee, scope), callee, scope) : evaluate(run, callee, scope);
  return run.call({ target, self, args: evaluateAll(run, node.arguments, scope), node, scope });
}

function object(run, node, scope) {
  const result = {};
  let isComplete = true;
  for (const property of node.properties) {
    const value = evaluate(run, property.argument ?? property.value, scope);
    const key = property.argument ? undefined : keyOf(run, property, scope);
    if (key === UNKNOWN || (property.argument && bare(value) === UNKNOWN)) isComplete = false;
    else if (property.argument) Object.keys(bare(value) ?? {}).forEach((name) => { result[name] = traced(value[name], originOf(value)); });
    else result[key] = property.kind === 'get' ? UNKNOWN : value;
  }
  return isComplete ? result : { ...result, '...': UNKNOWN };
}

function assign(run, node, scope) {
  const target = node.left ?? node.argument;
  const value = node.right ? evaluate(run, node.right, scope) : UNKNOWN;
  if (target.type === 'Identifier') scope.forget(target.name, originIn(value));
  if (target.type === 'MemberExpression') {
    const [owner, key] = [bare(evaluate(run, target.object, scope)), keyOf(run, target, scope)];
    if (isObject(owner)) Reflect.set(owner, key === UNKNOWN ? '...' : key, node.operator === '=' && key !== UNKNOWN ? value : UNKNOWN);
  }
  return UNKNOWN;
}

/** Applies `operation` if all operands are known. */
function combine(operands, operation) {
  return traced(operation && isKnown(operands) ? operation(...operands.map(bare)) : UNKNOWN, originIn(operands));
}

/** Only a class that opens a page gets instances. The others control hosts and processes, about which a dry run knows nothing. */
function defineClass(run, node, scope) {
  const methods = Object.fromEntries(node.body.body.filter(({ type }) => type === 'MethodDefinition')
    .map((method) => [keyOf(run, method, scope), run.define(method.value, scope)]));
  const value = run.sourceOf(node, scope).includes('readPage(') ? new Closure(node, scope) : UNKNOWN;
  if (value !== UNKNOWN) value.methods = methods;
  if (node.id) scope.declare(node.id.name, value);
  return value;
}

const inner = (run, node, scope) => evaluate(run, node.expression ?? node.argument, scope);
const define = (run, node, scope) => run.define(node, scope);
const leave = () => LEAVES;

const RULES = {
  Program: (run, node, scope) => block(run, node.body, scope),
  BlockStatement: (run, node, scope) => block(run, node.body, new Scope(scope)),
  IfStatement: branch,
  ForOfStatement: loop,
  ForInStatement: loop,
  BreakStatement: leave,
  ContinueStatement: leave,
  FunctionDeclaration: () => undefined,
  ClassDeclaration: defineClass,
  ReturnStatement(run, node, scope) {
    scope.get('return').push(node.argument ? inner(run, node, scope) : undefined);
    return LEAVES;
  },
  ThrowStatement(run, node, scope) {
    inner(run, node, scope);
    run.fail(node, scope);
    return LEAVES;
  },
  CatchClause(run, node, scope) {
    const handler = new Scope(scope);
    if (node.param) bind(run, node.param, UNKNOWN, handler);
    run.decidedBy(UNKNOWN, () => evaluate(run, node.body, handler));
  },
  VariableDeclaration(run, node, scope) {
    for (const { id, init } of node.declarations) {
      const value = init ? evaluate(run, init, scope) : UNKNOWN;
      bind(run, id, node.kind === 'const' || originIn(value) ? value : UNKNOWN, scope);
    }
  },
  ImportDeclaration(run, node, scope) {
    const exported = run.import(node.source.value, scope);
    for (const { local, imported } of node.specifiers) scope.declare(local.name, exported(imported?.name ?? 'default'));
  },
  ExportNamedDeclaration(run, node, scope) {
    if (node.declaration) evaluate(run, node.declaration, scope);
    const exported = node.source ? run.import(node.source.value, scope) : (name) => scope.get(name);
    for (const specifier of node.specifiers) scope.declare(specifier.exported.name, exported(specifier.local?.name));
  },

  Literal: (_run, node) => (node.regex ? new RegExp(node.regex.pattern, node.regex.flags) : node.value),
  Identifier: (_run, node, scope) => scope.get(node.name),
  ThisExpression: (_run, _node, scope) => scope.get('this'),
  MetaProperty: (_run, _node, scope) => ({ url: scope.module.url }),
  ArrayExpression: (run, node, scope) => evaluateAll(run, node.elements, scope),
  ObjectExpression: object,
  ArrowFunctionExpression: define,
  FunctionExpression: define,
  ClassExpression: defineClass,
  CallExpression: call,
  NewExpression: call,
  ConditionalExpression: branch,
  AssignmentExpression: assign,
  UpdateExpression: assign,
  AwaitExpression: inner,
  ChainExpression: inner,
  TSAsExpression: inner,
  TSNonNullExpression: inner,
  MemberExpression(run, node, scope) {
    const owner = evaluate(run, node.object, scope);
    if (node.optional && NEEDS_RIGHT_SIDE['??'](bare(owner))) return undefined;
    return run.member(owner, keyOf(run, node, scope), node, scope);
  },
  TemplateLiteral(run, node, scope) {
    const values = node.expressions.map((part) => run.required(evaluate(run, part, scope), part, scope));
    return combine(values, (...parts) => String.raw({ raw: node.quasis.map(({ value }) => value.cooked) }, ...parts));
  },
  UnaryExpression(run, node, scope) {
    if (node.operator === 'delete') return assign(run, node, scope);
    return combine([inner(run, node, scope)], { '!': (a) => !a, '-': (a) => -a }[node.operator]);
  },
  BinaryExpression: (run, node, scope) => combine(evaluateAll(run, [node.left, node.right], scope), OPERATORS[node.operator]),
  LogicalExpression(run, node, scope) {
    const left = evaluate(run, node.left, scope);
    if (bare(left) === UNKNOWN) return traced(UNKNOWN, originIn([left, evaluate(run, node.right, scope)]));
    return NEEDS_RIGHT_SIDE[node.operator](bare(left)) ? run.decidedBy(left, () => evaluate(run, node.right, scope)) : left;
  },
};
