// Search and trying out, on the page of the API's description. The page is whole without it.
"use strict";
const one = (query, within = document) => within.querySelector(query);
const make = (name, properties, ...children) => {
  const node = Object.assign(document.createElement(name), properties);
  node.append(...children);
  return node;
};
const base = location.origin + location.pathname.replace(/\/(docs)?$/, ""); // right behind any proxy's path
const keyName = "praetor.key"; // as the console has it, so who is signed in there is signed in here

const operations = [...document.querySelectorAll("article")].map((article) => ({
  article, link: one(`nav a[href="#${article.id}"]`), text: article.textContent.toLowerCase(),
}));
const search = one("#search");
search.addEventListener("input", () => {
  const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
  let found = 0;
  for (const { article, link, text } of operations) {
    article.hidden = link.hidden = !words.every((word) => text.includes(word));
    found += article.hidden ? 0 : 1;
  }
  for (const section of document.querySelectorAll("section")) section.hidden = !one("article:not([hidden])", section);
  for (const group of document.querySelectorAll("nav div")) group.hidden = !one("a:not([hidden])", group);
  one("#found").textContent = words.length ? `${found} of ${operations.length} operations` : "";
});
addEventListener("keydown", (event) => {
  if (event.key !== "/" || /INPUT|TEXTAREA/.test(document.activeElement.tagName)) return;
  event.preventDefault();
  search.focus();
});

const key = one("#key");
key.value = sessionStorage.getItem(keyName) ?? "";
key.addEventListener("input", () => (key.value ? sessionStorage.setItem(keyName, key.value) : sessionStorage.removeItem(keyName)));
for (const label of document.querySelectorAll(".tools")) label.hidden = false;

/** The request that the form describes. */
function requestOf({ dataset }, form) {
  let path = dataset.path;
  const query = new URLSearchParams(), headers = {};
  if (key.value) headers.Authorization = `Bearer ${key.value}`;
  for (const { name, value, dataset: { place } } of form.querySelectorAll("input")) {
    if (place === "path") path = path.replace(`{${name}}`, encodeURIComponent(value));
    else if (value && place === "query") query.append(name, value);
    else if (value) headers[name] = value;
  }
  const body = one("textarea", form)?.value;
  if (body) headers["Content-Type"] = dataset.media;
  return { url: base + path + (query.size ? `?${query}` : ""), method: dataset.method, headers, body: body || undefined };
}

const quoted = (text) => `'${text.replaceAll("'", String.raw`'\''`)}'`;
const asCurl = ({ url, method, headers, body }) => [`curl -X ${method} ${quoted(url)}`,
  ...Object.entries(headers).map(([name, value]) => (name === "Authorization" ? '-H "Authorization: Bearer $PRAETOR_KEY"' : `-H ${quoted(`${name}: ${value}`)}`)),
  ...(body ? [`-d ${quoted(body)}`] : [])].join(" \\\n  ");

const most = 200_000; // characters of an answer that are shown

/** Leaves a number as it was written: JavaScript would round a whole one above 2^53. */
const asSent = (_, value, context) => (typeof value === "number" && context ? JSON.rawJSON(context.source) : value);

/** Sends a request and shows the answer while it comes: some are streams without an end. */
async function send(request, output, signal) {
  const answer = await fetch(request.url, { ...request, signal });
  let text = "";
  const head = `${answer.status} ${answer.statusText}\n${[...answer.headers].map(([name, value]) => `${name}: ${value}`).join("\n")}\n\n`;
  output.textContent = head;
  const reader = answer.body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let part; reader && text.length < most && !(part = await reader.read()).done;) output.textContent = head + (text += part.value);
  if (text.length >= most) await reader.cancel();
  try {
    output.textContent = head + JSON.stringify(JSON.parse(text, asSent), null, 2);
  } catch { // it is no JSON, and stays as it came
    if (text.length >= most) output.textContent += "\n… The rest is not shown; curl gets all of it.";
  }
}

function formOf(article) {
  const fields = [], headers = make("details", {}, make("summary", { textContent: "headers" }));
  for (const { dataset: { name, place, required } } of article.querySelectorAll("tr[data-name]")) {
    const input = make("input", { name, required: Boolean(required), spellcheck: false, autocomplete: "off" });
    input.dataset.place = place;
    const label = make("label", {}, `${name}${required ? " *" : ""}`, input);
    if (place === "header") headers.append(label);
    else fields.push(label);
  }
  if (article.dataset.media) fields.push(make("label", {}, "body", make("textarea", { value: article.dataset.example || "{}", rows: 8, spellcheck: false })));
  const output = make("pre", { hidden: true, tabIndex: 0, ariaLabel: "answer" }), command = make("pre", { tabIndex: 0, ariaLabel: "the same with curl" });
  const stop = make("button", { type: "button", textContent: "Stop", disabled: true });
  const form = make("form", {}, ...fields, headers, make("button", { textContent: "Send" }), " ", stop, output, command);
  const refresh = () => { command.textContent = asCurl(requestOf(article, form)); };
  for (const source of [form, key]) source.addEventListener("input", refresh);
  refresh();
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (!stop.disabled) return; // a second request would leave the first one without its Stop
    const control = new AbortController();
    stop.onclick = () => control.abort();
    stop.disabled = output.hidden = false;
    output.textContent = "…";
    try {
      await send(requestOf(article, form), output, control.signal);
    } catch (error) {
      output.textContent += `\n${error.message}`;
    }
    stop.disabled = true;
  });
  return form;
}

for (const { article } of operations) {
  const details = make("details", { className: "try" }, make("summary", { textContent: "Try it" }));
  details.addEventListener("toggle", () => details.append(formOf(article)), { once: true });
  one("h3", article).after(details);
}
