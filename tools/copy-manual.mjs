// Copies the manual into a package: node tools/copy-manual.mjs FOLDER
// A link to a file that is not shipped, such as source code, becomes plain text.
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");
const target = process.argv[2];

function filesOf(path) {
  if (!statSync(join(root, path)).isDirectory()) return [path];
  return readdirSync(join(root, path)).flatMap((name) => filesOf(join(path, name)));
}

const files = ["README.md", "CONTRIBUTING.md", "SECURITY.md", "LICENSE", "docs"].flatMap(filesOf);
for (const file of files) {
  mkdirSync(dirname(join(target, file)), { recursive: true });
  writeFileSync(join(target, file), readFileSync(join(root, file)));
}
for (const page of files.filter((file) => file.endsWith(".md"))) {
  const isLeftOut = (path) =>
    existsSync(join(root, dirname(page), path)) && !existsSync(join(target, dirname(page), path));
  const text = readFileSync(join(target, page), "utf8").replace(
    /\[([^[\]\n]+)\]\(([^)#\s]+)(?:#[^)\s]*)?\)/g,
    (link, label, path) => (isLeftOut(path) ? label : link),
  );
  writeFileSync(join(target, page), text);
}
