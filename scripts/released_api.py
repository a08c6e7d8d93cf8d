#!/usr/bin/env python3
"""Prints Rust code that uses every public item of a release, for tests/data/released/.

usage: released_api.py FOLDER CRATE...

FOLDER has the JSON that rustdoc writes for all five packages. CONTRIBUTING.md has the commands.
"""

import json
import string
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

# rustdoc names the module that defines an item. For items of other crates, that module may be private.
PUBLIC_MODULES = {
    "alloc::collections::": "std::collections",
    "axum::routing::": "axum",
    "axum_core::body::": "axum::body",
    "axum_core::response::": "axum::response",
    "bytes::": "bytes",
    "clap_builder::": "clap",
    "core::sync::atomic::": "std::sync::atomic",
    "http::header::": "hyper::header",
    "http::": "hyper",
    "parking_lot::": "parking_lot",
    "rustix::backend::fs::": "rustix::fs",
    "rustix::backend::io::": "rustix::io",
    "rustix::fs::": "rustix::fs",
    "serde_core::de::": "serde::de",
    "serde_core::ser::": "serde",
    "std::os::fd::": "std::os::fd",
    "std::os::unix::net::": "std::os::unix::net",
    "std::sync::mpsc::": "std::sync::mpsc",
    "tokio::runtime::": "tokio::runtime",
    "tokio_rustls::": "tokio_rustls",
    "tonic::codec::": "tonic::codec",
}
KEYWORDS = {"box", "final", "type"}
PRELUDE = {"AsRef", "Box", "Clone", "Copy", "Default", "Eq", "Fn", "FnMut", "FnOnce", "Into", "IntoIterator"}
PRELUDE |= {"Iterator", "Option", "Ord", "PartialEq", "Send", "Sized", "String", "Sync", "Vec"}
# The traits whose implementations are checked.
TRAITS = {"Clone", "Copy", "Debug", "Default", "Display", "Eq", "Error", "Hash", "Ord", "Send", "Serialize", "Sync"}


class Unnamable(Exception):
    """A signature has a type that other programs cannot name."""


def tagged(value: Json | str) -> tuple[str, Any]:
    """The variant and the content of one of rustdoc's enums."""
    if isinstance(value, str):
        return value, None
    return next(iter(value.items()))


class Crate:
    """The items of one crate."""

    def __init__(self, file: Path) -> None:
        self.name = file.stem
        self.json: Json = json.loads(file.read_text())

    def item(self, number: int) -> Json:
        found: Json = self.json["index"][str(number)]
        return found

    def defined_at(self, number: int) -> str:
        if str(number) not in self.json["paths"]:
            raise Unnamable(number)
        return "::".join(self.json["paths"][str(number)]["path"])

    def exports(self, module: int, path: str) -> Iterator[tuple[str, int]]:
        """Each public path below a module, with its item."""
        for number in self.item(module)["inner"]["module"]["items"]:
            name = self.item(number)["name"]
            use = self.item(number)["inner"].get("use")
            if use:
                number = use["id"]
                name = use["name"]

            is_module = str(number) in self.json["index"] and "module" in self.item(number)["inner"]
            if use and use["is_glob"]:
                if is_module:
                    yield from self.exports(number, path)
            elif is_module:
                yield from self.exports(number, f"{path}::{name}")
            else:
                yield f"{path}::{name}", number


class Types:
    """Writes types as another crate would."""

    def __init__(self, crate: Crate, public: dict[str, str], self_type: str) -> None:
        self.crate = crate
        self.public = public
        self.self_type = self_type

    def name(self, number: int) -> str:
        defined = self.crate.defined_at(number)
        parts = defined.split("::")
        if defined in self.public:
            return self.public[defined]
        # The tests do not depend on getrandom.
        if parts[0].startswith("wizefs") or parts[0] == "getrandom":
            raise Unnamable(defined)

        for start, module in PUBLIC_MODULES.items():
            if defined.startswith(start):
                return f"{module}::{parts[-1]}"
        if parts[0] not in ("alloc", "core", "std"):
            return defined
        if parts[-1] in PRELUDE or defined == "core::result::Result":
            return parts[-1]
        return f"std::{parts[1]}::{parts[-1]}"

    def path(self, path: Json) -> str:
        name = self.name(path["id"])
        if not path["args"]:
            return name

        kind, args = tagged(path["args"])
        if kind == "parenthesized":
            output = f" -> {self.type(args['output'])}" if args["output"] else ""
            return f"{name}({', '.join(map(self.type, args['inputs']))}){output}"

        parts = [self.type(argument) for argument in args["args"]]
        parts += [f"{one['name']} = {self.type(one['binding']['equality'])}" for one in args["constraints"]]
        return f"{name}<{', '.join(parts)}>" if parts else name

    def bounds(self, bounds: list[Json]) -> str:
        parts = []
        for kind, bound in map(tagged, bounds):
            if kind == "trait_bound":
                parts.append(("?" if bound["modifier"] == "maybe" else "") + self.path(bound["trait"]))
            elif kind == "outlives":
                parts.append(bound)
        return " + ".join(parts)

    def type(self, written: Json) -> str:
        kind, inner = tagged(written)
        match kind:
            case "type":
                return self.type(inner)
            case "const":
                return str(inner["expr"])
            case "resolved_path":
                return self.path(inner)
            case "generic" | "primitive" | "lifetime":
                return self.self_type if inner == "Self" else str(inner)
            case "tuple":
                return f"({', '.join(map(self.type, inner))})"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "impl_trait":
                return f"impl {self.bounds(inner)}"
            case "dyn_trait":
                return "dyn " + " + ".join(self.path(one["trait"]) for one in inner["traits"])
            case "borrowed_ref":
                target = self.type(inner["type"])
                if target.startswith(("dyn ", "impl ")) and " + " in target:
                    target = f"({target})"
                lifetime = f"{inner['lifetime']} " if inner["lifetime"] else ""
                return f"&{lifetime}{'mut ' if inner['is_mutable'] else ''}{target}"
        raise Unnamable(kind)

    def parameters(self, generics: Json) -> list[str]:
        # A `where` clause about a parameter is written as one of its bounds.
        further: dict[str, list[Json]] = {}
        for kind, predicate in map(tagged, generics["where_predicates"]):
            if kind != "bound_predicate":
                raise Unnamable(kind)
            further.setdefault(self.type(predicate["type"]), []).extend(predicate["bounds"])

        parts = []
        for parameter in generics["params"]:
            kind, inner = tagged(parameter["kind"])
            bounds = inner.get("bounds", []) + further.get(parameter["name"], [])
            if kind == "const":
                parts.append(f"const {parameter['name']}: {self.type(inner['type'])}")
            elif not bounds:
                parts.append(parameter["name"])
            elif not inner["is_synthetic"]:
                parts.append(f"{parameter['name']}: {self.bounds(bounds)}")
        return parts


def function(parameters: list[str], arguments: list[str], rest: str, keyword: str = "fn") -> str:
    parameters = sorted(parameters, key=lambda parameter: not parameter.startswith("'"))
    generics = f"<{', '.join(parameters)}>" if parameters else ""
    return f"const _: () = {{ {keyword} _f{generics}({', '.join(arguments)}) {rest} }};"


def call(types: Types, path: str, item: Json, outer: list[str], generics: Json | None = None) -> Iterator[str]:
    """Call a function, or read a constant. `generics` are those of its `impl`."""
    kind, inner = tagged(item["inner"])
    try:
        if kind in ("constant", "assoc_const"):
            yield f"const _: {types.type(inner['type'])} = {path};"
        if kind != "function":
            return

        if generics:
            outer = types.parameters(generics)
        names = string.ascii_lowercase[: len(inner["sig"]["inputs"])]
        arguments = [f"{name}: {types.type(given[1])}" for name, given in zip(names, inner["sig"]["inputs"])]
        output = types.type(inner["sig"]["output"]) if inner["sig"]["output"] else "()"
        binding = "let _r" if "impl " in output else f"let _r: {output}"
        is_async = inner["header"]["is_async"]
        body = f"{{ {binding} = {path}({', '.join(names)}){'.await' if is_async else ''}; }}"
        yield function(outer + types.parameters(inner["generics"]), arguments, body, "async fn" if is_async else "fn")
    except Unnamable as error:
        print(f"no signature for {path}: {error}", file=sys.stderr)


def fields(types: Types, item: Json) -> tuple[dict[str, str], bool]:
    """The public fields of a struct or variant, and whether other crates can write a literal."""
    kind, shape = tagged(tagged(item["inner"])[1]["kind"])
    numbers = shape or []
    if shape and kind != "tuple":
        numbers = shape["fields"] + [None] * shape["has_stripped_fields"]

    found = {}
    for field in (types.crate.item(number) for number in numbers if number is not None):
        prefix = "r#" if field["name"] in KEYWORDS else ""
        try:
            found[prefix + field["name"]] = types.type(field["inner"]["struct_field"])
        except Unnamable as error:
            print(f"no type for {item['name']}.{field['name']}: {error}", file=sys.stderr)
    return found, len(found) == len(numbers) and "non_exhaustive" not in item["attrs"]


def data_type(types: Types, path: str, item: Json) -> Iterator[str]:
    """Use the fields or variants of a type. Literals and matches also break if one is added."""
    kind, inner = tagged(item["inner"])
    parameters = types.parameters(inner["generics"])
    own = path
    if parameters:
        own += f"<{', '.join(parameter['name'] for parameter in inner['generics']['params'])}>"
    types.self_type = own

    shapes = {path: item}
    if kind == "enum":
        shapes = {f"{path}::{variant['name']}": variant for variant in map(types.crate.item, inner["variants"])}
        arms = " | ".join(f"T::{variant['name']} {{ .. }}" for variant in shapes.values())
        rest = ", _ => ()" if "non_exhaustive" in item["attrs"] else ""
        yield function(parameters, [f"a: {own}"], f"{{ use {path} as T; match a {{ {arms} => (){rest} }} }}")

    for name, shape in shapes.items():
        found, has_literal = fields(types, shape)
        if has_literal and not found and not parameters:
            yield f"const _: {own} = {name} {{}};"
        elif has_literal:
            arguments = [f"{'_' * field.isdigit()}{field}: {written}" for field, written in found.items()]
            values = ", ".join(f"{field}: _{field}" if field.isdigit() else field for field in found)
            yield function(parameters, arguments, f"-> {own} {{ {name} {{ {values} }} }}")
        else:
            for field, written in found.items():
                if kind == "struct":
                    yield function(parameters, [f"a: &{own}"], f"{{ let _r: &{written} = &a.{field}; }}")


def implementations(types: Types, path: str, inner: Json) -> Iterator[str]:
    """Use the methods and the common traits of a type."""
    traits = set()
    for number in inner["impls"]:
        block = types.crate.item(number)["inner"]["impl"]
        if block["trait"] is None:
            types.self_type = types.type(block["for"])
            for item in map(types.crate.item, block["items"]):
                yield from call(types, f"{path}::{item['name']}", item, [], block["generics"])
        elif block["trait"]["path"] in TRAITS and not block["is_negative"] and not block["blanket_impl"]:
            traits.add(types.name(block["trait"]["id"]))

    if traits and not inner["generics"]["params"]:
        yield function([], [f"a: {path}"], f"-> impl {' + '.join(sorted(traits))} {{ a }}")


def uses(crate: Crate, public: dict[str, str]) -> Iterator[str]:
    for path, number in crate.exports(crate.json["root"], crate.name):
        yield f"use {path} as _;"
        if str(number) not in crate.json["index"] or public[crate.defined_at(number)] != path:
            continue

        item = crate.item(number)
        kind, inner = tagged(item["inner"])
        types = Types(crate, public, "S")
        if kind in ("struct", "enum"):
            yield from data_type(types, path, item)
            yield from implementations(types, path, inner)
        elif kind == "trait":
            for method in map(crate.item, inner["items"]):
                yield from call(types, f"{path}::{method['name']}", method, [f"S: {path}"])
        else:
            yield from call(types, path, item, [])


def main() -> None:
    crates = {file.stem: Crate(file) for file in sorted(Path(sys.argv[1]).glob("wizefs*.json"))}

    # An item is named where it is defined if that path is public, and else by its first path in its own crate.
    public: dict[str, str] = {}
    for crate in crates.values():
        for path, number in crate.exports(crate.json["root"], crate.name):
            if str(number) in crate.json["index"]:
                defined = crate.defined_at(number)
                if defined == path or defined not in public:
                    public[defined] = path

    for name in sys.argv[2:]:
        print("\n".join(uses(crates[name], public)))


if __name__ == "__main__":
    main()
