// The build gives short names to the members in internal-names.txt, wherever a word is spelt like one. So nothing else may be.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import ts from 'typescript-5.4';

const root = new URL('../../', import.meta.url);
const folder = new URL('src/HyperToken.Relay/Browser/', root);
const read = url => readFileSync(url, 'utf8');
const filesIn = (url, pattern) => readdirSync(url).filter(name => pattern.test(name)).map(name => new URL(name, url));
const wordsOf = texts => texts.flatMap(text => text.match(/\w+/g) ?? []);

function nodesOf(urls) {
    const nodes = [];
    const visit = node => { nodes.push(node); ts.forEachChild(node, visit); };
    urls.forEach(url => visit(ts.createSourceFile(url.pathname, read(url), ts.ScriptTarget.Latest, true)));
    return nodes;
}

const namesOf = nodes => nodes.map(node => node.name?.text);
const isMember = node => ts.isClassElement(node) || ts.isTypeElement(node);
const isText = node => (ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node)) && !ts.isImportDeclaration(node.parent);
const isOwnField = node => ts.isPropertyAccessExpression(node) && node.expression.kind === ts.SyntaxKind.ThisKeyword;

const names = wordsOf([read(new URL('internal-names.txt', folder)).replace(/^#.*/gm, '')]);
const parts = nodesOf(filesIn(new URL('client/', folder), /\.js$/));
const entry = nodesOf([new URL('hypertoken.js', folder)]);
const source = [...parts, ...entry];

test('each internal name is listed once, and is a member of a class in client/', () => {
    const members = new Set(namesOf(parts.filter(node => isMember(node) || isOwnField(node))));
    assert.ok(names.length > 0);
    assert.deepEqual(names.filter((name, i) => !members.has(name) || names.indexOf(name) !== i), []);
});

const library = new URL('node_modules/typescript-5.4/lib/', import.meta.url);
const protocols = ['docs/reference/protocol.md', 'docs/reference/browser-protocol.md'].map(path => read(new URL(path, root))).join();

const others = {
    'a key of an object, which may become a message or an event': namesOf(source.filter(node => node.parent?.properties?.includes(node))),
    'a word in a text or a pattern': wordsOf(source.filter(isText).map(node => node.text)),
    'public': namesOf([...entry, ...nodesOf(filesIn(folder, /\.d\.ts$/))].filter(isMember)),
    'a member of something that browsers have': namesOf(nodesOf(filesIn(library, /^lib\.(dom|es).*\.d\.ts$/))
        .filter(node => isMember(node) || ts.isFunctionDeclaration(node) || ts.isVariableDeclaration(node))),
    'a field of the protocols': wordsOf(protocols.match(/```[^]*?```|`[^`]*`/g)),
};

for (const [kind, words] of Object.entries(others)) test(`no internal name is also ${kind}`, () => {
    assert.ok(words.length > 0);
    assert.deepEqual(names.filter(name => words.includes(name)), []);
});
