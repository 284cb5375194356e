"""Checks that compiling files together (VARVE_UNITY) cannot change which function a call means.

The unnamed namespaces of files that are compiled together become one. The compiler finds names that are defined twice,
but not an overload that fits a call better than the function of the caller's own file. So a function in an unnamed
namespace may share its name with another one of its folder, or of a header, only if no call fits both: they differ in the
number of parameters, or in one that does not convert. Nor may a constant there hide that of a header from another file.
Prints what clashes; exits with 1 if anything does.

Usage: overload_test.py <root of the repository>
"""
import collections
import pathlib
import re
import sys

FOLDERS = ["base", "mvcc", "columnar", "relations", "store", "tiers", "catalog", "lake", "interchange", "objects", "replication", "refs", "maintenance", "iceberg", "admin", "capi", "sql", "server",
           "web", "tools", "golden", "bench", "tests"]
FUNCTION = re.compile(r"^(?!return\b|using\b|namespace\b|struct\b|class\b|enum\b|static_assert\b|[A-Z_]+\()"
                      r"[A-Za-z][\w:<>,&*\[\]. ]*[ &*>](\w+)\(", re.M)
CONSTANT = re.compile(r"^(?:inline )?const(?:expr)? [^=({;]*\b(k[A-Z]\w*)(?:\[\w*\])? ?[={]", re.M)
UNSCOPED_ENUM = re.compile(r"^enum (?!class)[^{;]*{(.*?)};", re.M | re.S)
STRINGS = re.compile(r"\b(string|string_view|char ?\*|NullableText|Slice)$")
NUMBERS = re.compile(r"\b(u?int\d*(_t)?|u?int128_t|size_t|ptrdiff_t|double|float|bool|char|long|unsigned|auto|"
                     r"SnapshotId|Csn|Oid|RelationId|Id)$")


def parameters_of(text, start):
    """The text between the parenthesis at `start` and the one that closes it, cut at its commas."""
    parts, depth, begin = [], 0, start + 1
    for i in range(start, len(text)):
        c = text[i]
        if c in "(<{[":
            depth += 1
        elif c in ")>}]" and text[i - 1] != "-":
            depth -= 1
            if depth == 0:
                parts.append(text[begin:i])
                return [part for part in (" ".join(p.split()) for p in parts) if part]
        elif c == "," and depth == 1:
            parts.append(text[begin:i])
            begin = i + 1
    return []


def kind_of(parameter):
    """What decides whether an argument converts: numbers and texts convert among each other, other types do not."""
    has_default = "=" in parameter
    declared = re.sub(r"/\*.*?\*/", "", parameter.split("=")[0]).strip()
    words = re.match(r"(.*?)\s*([&*]*)\s*(\w+)?$", declared)
    of_type = re.sub(r"\bconst\b|\bvarve::|\babsl::|\bstd::", "", words.group(1) or declared).strip()
    is_output = words.group(2) == "*"
    if not of_type:
        of_type = declared
    if is_output:
        return "*" + of_type.split(" ")[0], has_default
    if re.search(r"\b(T|Type\w*|Work|Visit|Make)$", of_type) and len(of_type) < 6:
        return "?", has_default
    if STRINGS.search(of_type) or of_type.startswith("optional<string"):
        return "text", has_default
    if NUMBERS.search(of_type):
        return "number", has_default
    return of_type.replace(" ", ""), has_default


def kinds_of(path, name, parameters):
    """Where a file gives braces as an argument, as in Text({}), any type may be meant."""
    braces = re.search(rf"\b{name}\((?:[^;{{}}()]*, )?{{", path.read_text())
    return [("?" if braces else kind, has_default) for kind, has_default in map(kind_of, parameters)]


def may_both_fit(kinds_a, kinds_b):
    for n in range(max(len(kinds_a), len(kinds_b)) + 1):
        if all(n >= sum(not default for _, default in kinds) and n <= len(kinds) for kinds in (kinds_a, kinds_b)):
            if all(x[0] == y[0] or "?" in (x[0], y[0]) for x, y in zip(kinds_a[:n], kinds_b[:n])):
                return True
    return False


def hidden_constants(root):
    """Each constant of a source outside tests/ that a header has too, with a later source of the folder that means the header's."""
    texts = {path: path.read_text() for folder in FOLDERS for path in sorted((root / folder).rglob("*"))
             if folder != "tests" and path.suffix in (".h", ".cc")}
    defined = {path: set(CONSTANT.findall(text)) for path, text in texts.items()}
    of_headers = set().union(*(names for path, names in defined.items() if path.suffix == ".h"))
    for enumerators in UNSCOPED_ENUM.findall("".join(text for path, text in texts.items() if path.suffix == ".h")):
        of_headers.update(re.findall(r"^  (k\w+)", enumerators, re.M))
    sources = [path for path in texts if path.suffix == ".cc"]
    for i, path in enumerate(sources):
        for name in sorted(defined[path] & of_headers):
            for other in sources[i + 1:]:
                if (other.parent == path.parent and name not in defined[other]
                        and re.search(rf"(?<!::)\b{name}\b(?! ?=[^=])", texts[other])):
                    yield path.relative_to(root), name, other.relative_to(root)


def main():
    root = pathlib.Path(sys.argv[1])
    hidden = collections.defaultdict(list)  # (folder, name): functions in unnamed namespaces
    shown = collections.defaultdict(list)   # name: functions of headers
    for folder in FOLDERS:
        for path in sorted([*(root / folder).rglob("*.cc"), *(root / folder).rglob("*.h")]):
            text = path.read_text()
            own_space = text.find("\nnamespace {\n"), text.find("\n}  // namespace\n")
            space = re.search(r"^namespace (\w+(::\w+)*) {", text, re.M)
            for match in FUNCTION.finditer(text):
                function = (path, space.group(1) if space else "", match.group(1), parameters_of(text, match.end() - 1))
                if path.suffix == ".h":
                    shown[match.group(1)].append(function)
                elif own_space[0] < match.start() < own_space[1]:
                    hidden[path.parent, match.group(1)].append(function)
    clashes = 0
    for (folder, name), functions in sorted(hidden.items()):
        for i, (path, space, _, parameters) in enumerate(functions):
            room = FOLDERS.index(path.relative_to(root).parts[0])
            below = [f for f in shown[name]
                     if FOLDERS.index(f[0].relative_to(root).parts[0]) <= room and space.startswith(f[1]) and
                     ("tests" not in f[0].parts or f[0].parent == folder or "support" in f[0].parts)]
            for other in [f for f in functions[i + 1:] if f[0] != path] + below:
                if may_both_fit(kinds_of(path, name, parameters), kinds_of(other[0], name, other[3])):
                    clashes += 1
                    print(f"{path.relative_to(root)}: {name}({', '.join(parameters)}) may be taken for "
                          f"{name}({', '.join(other[3])}) of {other[0].relative_to(root)}: give it a name of its own")
    for path, name, other in hidden_constants(root):
        clashes += 1
        print(f"{path}: {name} hides the constant of a header from {other}: give it a name of its own")
    sys.exit(1 if clashes else 0)


main()
