"""The shape of the package, and that the single file in docs/clients/python is the same client."""

import ast
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import ringdaemon
from tools.single_file import PACKAGE, SINGLE_FILE, generate

PICKLE = """
import pickle, ringdaemon
with ringdaemon.FakeRing("cache") as fake:
    fake.add("a", labels={"version": "7"})
    print(pickle.dumps(fake.client().owners("key")).hex())
"""
UNPICKLE = "import pickle, sys; print(pickle.loads(bytes.fromhex(sys.argv[1])).instances[0].labels)"


def python(folder: Path, *arguments: str) -> str:
    """Runs a program that finds only the client in the folder."""
    return subprocess.check_output([sys.executable, "-BES", "-c", *arguments], cwd=folder, text=True, timeout=60).strip()


def top_level_names() -> list[str]:
    names = []
    for statement in ast.parse(generate()).body:
        if isinstance(statement, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
            names.append(statement.name)
        elif isinstance(statement, (ast.Assign, ast.AnnAssign)):
            targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
            names += [one.id for one in targets if isinstance(one, ast.Name)]
    return names


class SingleFile(unittest.TestCase):
    def test_it_is_up_to_date(self) -> None:
        self.assertTrue(SINGLE_FILE.read_text(encoding="utf-8") == generate(), "run clients/python/tools/single_file.py")

    def test_no_two_modules_define_the_same_name(self) -> None:
        names = top_level_names()
        self.assertCountEqual(names, set(names))

    def test_the_package_exports_all_its_public_names(self) -> None:
        self.assertCountEqual(ringdaemon.__all__, [name for name in top_level_names() if not name.startswith("_")])

    def test_pip_installs_both_with_the_same_name_and_version(self) -> None:
        projects = [(folder / "pyproject.toml").read_text(encoding="utf-8") for folder in (PACKAGE.parent, SINGLE_FILE.parent)]
        of_package, of_file = (re.findall("(?m)^(?:name|version|requires-python) = .*", text) for text in projects)
        self.assertEqual((len(of_file), of_file), (3, of_package))

    def test_a_copy_works_alone_and_exchanges_pickles_with_the_package(self) -> None:
        with tempfile.TemporaryDirectory() as project:
            shutil.copy(SINGLE_FILE, project)
            for writer, reader in (Path(project), PACKAGE.parent), (PACKAGE.parent, Path(project)):
                self.assertEqual(python(reader, UNPICKLE, python(writer, PICKLE)), "{'version': '7'}")


class Modules(unittest.TestCase):
    def setUp(self) -> None:
        self.texts = {file.stem: file.read_text(encoding="utf-8") for file in PACKAGE.glob("*.py")}

    def test_their_imports_have_no_cycle_not_even_for_types(self) -> None:
        remaining: dict[str, set[str]] = {}
        for name, text in self.texts.items():
            imports = [one for one in ast.walk(ast.parse(text)) if isinstance(one, ast.ImportFrom) and one.level]
            remaining[name] = {one.module or "__init__" for one in imports}
        self.assertIn("_ring", remaining["_follower"])
        while leaves := [name for name, imported in remaining.items() if not imported & remaining.keys()]:
            for name in leaves:
                del remaining[name]
        self.assertEqual(sorted(remaining), [])

    def test_forks_signals_and_exits_are_handled_in_one_each(self) -> None:
        for pattern, module in (r"register_at_fork|getpid|threading\.Thread\(", "_forks"), ("import signal", "_signals"), ("import atexit", "_exits"):
            self.assertEqual([name for name, text in self.texts.items() if re.search(pattern, text)], [module])
