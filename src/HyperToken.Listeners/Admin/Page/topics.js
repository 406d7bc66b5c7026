// The table of topics. It joins what the nodes report of their publishers, their subscriptions and their copies.
import { rate } from "./drawing.js";

const MAX_ROWS = 50;
const NONE = "–";

/**
 * Returns the messages a second of each topic. Only nodes that have answered both times, and have not restarted, count.
 * @param {[any, any][]} answers The earlier and the latest answer of each such node.
 * @param {number} seconds The time between them.
 */
export function ratesOf(answers, seconds) {
  const rates = new Map();
  for (const [earlier, latest] of answers) {
    const before = new Map(Object.entries(earlier.publishedByTopic));
    for (const [topic, count] of Object.entries(latest.publishedByTopic))
      rates.set(topic, (rates.get(topic) ?? 0) + Math.max(0, count - (before.get(topic) ?? 0)) / seconds);
  }

  return rates;
}

/**
 * Returns the texts of the rows, those of durable topics first.
 * @param {{ nodes: any[], durableTopics?: any[] }} network
 * @param {Map<string, number>} rates
 */
export function topicRows({ nodes, durableTopics = [] }, rates) {
  const subscriptions = nodes.flatMap(node => [...node.subscriptions, ...node.unattended]).filter(each => each.topic);
  const others = nodes.flatMap(node => [...Object.keys(node.publishedByTopic), ...Object.keys(node.topics)]);
  const isDurable = name => durableTopics.some(durable => covers(durable.topic, name));
  const plain = [...new Set([...others, ...subscriptions.map(each => each.topic)])].filter(name => !isDurable(name)).sort();
  return [...durableTopics, ...plain.map(topic => ({ topic }))].slice(0, MAX_ROWS).map(({ topic, state, ...durable }) => {
    const own = subscriptions.filter(each => state ? covers(topic, each.topic) : each.topic === topic);
    const backlog = durable.unconfirmed ?? (own.length > 0 ? Math.max(...own.map(each => each.behind)) : NONE);
    const parked = own.length > 0 ? own.reduce((sum, each) => sum + each.parked, 0) : NONE;
    const shownState = durable.refusedBecause ? "refuses messages" : state ?? "not durable";
    return [topic || "(further topics)", shownState, rate(rates.get(topic) ?? 0), backlog, parked, copiesOf(durable)];
  });
}

function copiesOf({ replicas = [], missingCopies = null }) {
  if (replicas.length === 0)
    return NONE;

  const lack = missingCopies === null ? ", no answer" : missingCopies > 0 ? `, ${missingCopies} missing` : "";
  return `${replicas.length}${lack}`;
}

/** Whether a topic or a pattern includes a name. */
function covers(pattern, name) {
  const [wanted, words] = [pattern.split("."), name.split(".")];
  const isOpenEnded = wanted.at(-1) === ">";
  return (isOpenEnded ? words.length >= wanted.length : words.length === wanted.length)
    && wanted.every((word, index) => word === "*" || word === words[index] || (isOpenEnded && index === wanted.length - 1));
}
