#!/usr/bin/env python3
"""The rules of this house that no compiler checks. Run by ctest and by ./dev test --lint.

usage: lint.py [--list] [FILE…]      without FILE: every file that git knows

Each finding is one line, PLACE: RULE: what is wrong, and what to do instead. lint_test.py shows each rule going red.
"""

import fnmatch
import pathlib
import re
import subprocess
import sys

if not __package__:  # started by its path, as editors and Git hooks do
    sys.path[0] = str(pathlib.Path(__file__).resolve().parents[3])

from tests import ROOT
from tests.repo.lint import layers, public_headers, raw_log
from tests.repo.lint.source import Source

LINE_MAX = 120
FUNCTION_MAX = 70
FILE_MAX = 700
EXEMPT_FROM_TIDY = set(pathlib.Path(__file__).with_name("existing_files.txt").read_text("utf-8").splitlines())

# (rule, path pattern, reason). One that no longer excuses anything is itself reported.
ALLOWED = [
    ("printf", "framework/daybook/base/internal/check.cc", "its last words bypass every buffer and lock"),
    ("printf", "framework/daybook/base/config.cc", "--help goes to standard output, before there is anything to log"),
    ("exit", "framework/daybook/base/config.cc", "--help and a wrong setting end the program before it has begun"),
    ("printf", "framework/daybook/capture/capture.cc", "prints what --dry_run and --missing_rows ask for"),
    ("printf", "framework/daybook/topics/kafka.cc", "prints the results of one-off tasks"),
    ("printf", "framework/daybook/store/rocks/internal/*.cc", "RocksDB hands its log lines over as a va_list"),
    ("exit", "framework/daybook/base/internal/check.cc", "a broken invariant of the program ends it: DAYBOOK_CHECK"),
    ("clock", "framework/daybook/base/clock.cc", "the one place that reads the machine's clock"),
    ("mutex", "framework/daybook/base/internal/wait.h", "its timeout must follow the monotonic clock"),
    ("example_words", "framework/daybook/app/internal/identifiers.h", "the default of a released struct must stay"),
    ("regex", "framework/daybook/cdc/internal/connector_settings.cc", "an operator's patterns, on short names"),
    ("getenv", "framework/daybook/tool/repository/rclone_objects.cc", "rclone inherits the environment"),
    ("getenv", "tests/system/random/service/*", "it is configured before any flag is parsed"),
    ("sleep", "tests/system/random/service/machine.cc", "it polls memory that another process writes"),
    ("sys_path", "tests/start.py", "it finds the repository for the tests that CTest starts"),
    ("sys_path", "tests/repo/lint/lint.py", "it can also be started by its path"),
    ("sys_path", "tests/repo/lint/new_files.py", "it can also be started by its path"),
    ("sys_path", "bench/queries/statement_load.py", "it runs in BOS's environment, and imports from BOS"),
    ("sys_path", "tests/system/consolidation/applications/__main__.py", "it imports the migrations that it generates"),
    ("sys_path", "tests/system/transfers/adapter.py", "it imports the messages that it generates"),
    *raw_log.ALLOWED,
]

# name: (pattern on code without comments and literals, where it does not apply, what to do instead)
BASE = ("framework/daybook/base/",)
MAINS = ("framework/daybook/tool/", "*/main.cc", "*_main.cc", "*_program.cc", "bench/")
IN_TESTS = ("*/tests/*", "tests/*", "*_test.cc", "framework/daybook/*/testing/*")
FORBIDDEN = {
    "coroutine": (r"\bco_(?:await|return|yield)\b", (), "use plain threads and handlers, as the rest does"),
    "thread": (r"\bstd::thread\b(?!::)|\bstd::async\b|\bpthread_create\b", (), "use std::jthread with a stop_token"),
    "detach": (r"(?:\.|->)detach\(\)", (), "keep the std::jthread and join it"),
    "sleep": (
        r"\bsleep_(?:for|until)\b|\bu?sleep\(|\bnanosleep\(|\babsl::SleepFor\b",
        (),
        "wait on a condition with a limit (absl::Mutex::AwaitWithTimeout, CondVar, a file descriptor)",
    ),
    "TempDir": (
        r"\bTempDir\(\)",
        ("framework/daybook/testing/temporary_directory.h",),
        "tests run side by side: daybook::testing::TemporaryDirectory",
    ),
    "getenv": (r"\bgetenv\b|\benviron\b", BASE, "the environment is read in base/ only (flags)"),
    "clock": (
        r"\b(?:system|steady|high_resolution)_clock\b|\bstd::time\(|(?<![\w.>:])time\((?:NULL|nullptr|0)\)|"
        r"\bgettimeofday\b|\bclock_gettime\b|\babsl::Now\(",
        ("bench/", *IN_TESTS),
        "take a daybook::Clock (base/clock.h): Now() or Monotonic()",
    ),
    "random": (
        r"(?<![\w:.>])s?rand\(|\brandom_device\b|\bmt19937(?:_64)?\b|\babsl::(?:Insecure)?BitGen\b",
        (*BASE, "bench/", *IN_TESTS),
        "take a daybook::UuidSource (base/uuid_source.h), or have the number given to you",
    ),
    "rand": (r"(?<![\w:.>])s?rand\(", (), "a std::mt19937_64 with a seed that the test prints"),
    "mutex": (
        r"\bstd::(?:recursive_|shared_|timed_)*mutex\b|\bstd::condition_variable(?:_any)?\b|"
        r"\bstd::(?:lock_guard|unique_lock|scoped_lock|shared_lock)\b",
        (),
        "use absl::Mutex, absl::MutexLock and ABSL_GUARDED_BY: clang then checks who holds what",
    ),
    "optimize": (
        r"\b__OPTIMIZE__\b",
        ("examples/beneficiary/migration/capture/tests/fixtures.cc",),
        "a test's own source is compiled without optimisation in every build: ask cdc_test::CaseShare (fixtures.h)",
    ),
    "rd_kafka_assign": (
        r"\brd_kafka_assign\(",
        ("framework/daybook/kafka/internal/client.cc", "framework/daybook/kafka/tests/lost_answers.cc"),
        "Client::Assign waits until what was assigned before has been let go of; else the process is aborted",
    ),
    "spdlog": (r"\bspdlog::", ("framework/daybook/base/log.cc",), "use daybook::Log (base/log.h)"),
    "printf": (
        r"\b(?:std::)?(?:f|v|vf|s|sn|vsn|d)?printf\(|\b(?:std::)?f?puts\(|\bstd::(?:cout|cerr|clog)\b",
        (*MAINS, *IN_TESTS),
        "use daybook::Log (base/log.h) to tell, absl::StrCat or absl::StrFormat to format",
    ),
    "void_cast": (
        r"\(void\)\s*[\w:*]",  # (void)(… || …) is what a fold over side effects needs
        (),
        "handle the value; an unused parameter has no name, a variable [[maybe_unused]]",
    ),
    "ignore_error": (r"\bIgnoreError\(\)", IN_TESTS, "handle the status, or return it"),
    "throw": (
        r"\bthrow\b(?!\s*\()",
        ("framework/daybook/http/internal/exchange.cc", *IN_TESTS),  # ends a handler that asks for an unknown parameter
        "return an absl::Status; the framework throws nothing",
    ),
    "exit": (
        r"\b(?:std::)?(?:abort|_?exit|quick_exit|terminate)\(",
        (*MAINS, *IN_TESTS),
        "return an absl::Status; for a broken invariant DAYBOOK_CHECK (base/internal/check.h)",
    ),
    "assert": (r"(?<![\w_])assert\(", (), "DAYBOOK_CHECK (base/internal/check.h): it also holds in release builds"),
    "typeid": (r"\btypeid\(", (), "names on disk are protobuf's full type names, never C++ ones"),
    "regex": (r"\bstd::regex\b", ("bench/",), "check by hand: std::regex recurses, and overflows the stack"),
    "using_namespace": (r"\busing\s+namespace\s+(?!.*literals)", IN_TESTS, "name what you use"),
    "atoi": (
        r"\b(?:std::)?(?:ato[ifl]+|strto\w+|sto(?:i|l|ll|ul|ull|d|f))\(",
        ("bench/", *IN_TESTS),
        "use absl::SimpleAtoi or std::from_chars, which report errors",
    ),
}


def matches(path, patterns):
    return any(fnmatch.fnmatch(path, p) if "*" in p else path.startswith(p) for p in patterns)


def check_forbidden(source):
    if not source.is_cpp:
        return
    for rule, (pattern, elsewhere, instead) in FORBIDDEN.items():
        if matches(source.path, elsewhere):
            continue
        for m in re.finditer(pattern, source.code):
            yield source.line_at(m.start()), rule, f"{m.group().strip()} is not used here: {instead}"


def check_includes(source):
    if not source.is_cpp:
        return
    for line, include, is_angled in source.includes:
        why = layers.check_include(source, include, is_angled)
        if why:
            yield line, "layers", why


def guard_of(path):
    path = re.sub(r"^(?:framework|examples|proto)/", "", path)
    if not path.startswith(("daybook/", "beneficiary/", "payee/")):
        path = "daybook/" + path
    return re.sub(r"[^A-Z0-9]", "_", path.upper()) + "_"


def check_guard(source):
    if not source.is_header:
        return
    guard = guard_of(source.path)
    code = source.code.strip()
    if not re.match(rf"#ifndef {guard}\n#define {guard}\n", code) or not code.endswith("#endif"):
        yield 1, "guard", f"begins with #ifndef {guard}, #define {guard} and ends with #endif  // {guard}"


def check_lengths(source):
    if len(source.lines) > FILE_MAX and source.path.endswith((".h", ".cc", ".py")):
        yield FILE_MAX + 1, "file_length", f"{len(source.lines)} lines, more than {FILE_MAX}: split it by subject"
    if source.path.endswith((".h", ".cc", ".py", ".proto", ".cmake", "CMakeLists.txt", "dev")):
        for number, line in enumerate(source.lines, 1):
            if len(line) > LINE_MAX and 'R"' not in line:  # a raw literal cannot be broken
                yield number, "line_length", f"{len(line)} characters, more than {LINE_MAX}"
            if line != line.rstrip():
                yield number, "trailing_blanks", "blanks at the end of the line"
    if source.is_cpp:
        for function in source.functions():
            if function.lines > FUNCTION_MAX:
                message = f"{function.name} has {function.lines} lines, more than {FUNCTION_MAX}: name its parts"
                yield function.line, "function_length", message


# After "(" or ",", up to a name that ends the parameter.
BOOL_PARAMETER = re.compile(r"[(,]\s*(?:const\s+)?bool\s*&?\s*(\w+)\s*(?=[,)=])")
RAW_ID = re.compile(
    r"\b(?:std::)?u?(?:int(?:32|64)?(?:_t)?|size_t)\s+(\w*_)?(revision|position|partition)(?:_id)?\s*(?=[,)=;{])"
)


def check_parameters(source):
    if not source.is_public_header:
        return
    for m in BOOL_PARAMETER.finditer(source.code):
        before = source.code[source.code.rfind("\n", 0, m.start() + 1) + 1 : m.start()]
        if re.search(r"(?:function|Function|Invocable|FunctionRef)<[^>]*$", before) or "template" in before:
            continue  # a signature of its own, or a template argument
        message = f"bool {m.group(1)} says nothing at the call: use an enum class"
        yield source.line_at(m.end()), "bool_parameter", message
    for m in RAW_ID.finditer(source.code):
        yield source.line_at(m.start()), "raw_id", f"{m.group().strip()}: use the strong type of core/strong.h"


def declared_names(code):
    """The names that these declarations introduce, without those inside their bodies."""
    for nested, mark in ((r"\{[^{}]*\}", ";"), (r"\([^()]*\)", "="), (r"<[^<>;]*>", " ")):
        while re.search(nested, code):
            code = re.sub(nested, mark, code)
    heads = (re.split(r"[={]| : | final\b", part)[0] for part in code.split("}")[0].split(";"))
    return [words[-1] for head in heads if (words := re.findall(r"\b[A-Za-z_]\w*", head))]


def internal_members(source):
    """Yields (line, name) for each declaration under an "Internal to" note.

    A note after code covers that line. Any other note ends at the next blank line or comment. A note about "the
    remaining" members or "the rest" ends only at a blank line.
    """
    code = source.code.split("\n")
    for m in re.finditer(r"\binternal[\s/]+to\b", source.comments, re.IGNORECASE):
        line = source.line_at(m.start())
        covered = code[line - 1]
        spans_comments = re.search(r"\bThe (?:remaining|rest)\b", source.lines[line - 1])
        for i in () if covered.strip() else range(line, len(source.lines)):
            is_next_comment = covered.strip() and not code[i].strip()
            if not source.lines[i].strip() or (is_next_comment and not spans_comments):
                break
            covered += code[i] + "\n"
        for name in declared_names(re.sub(r"(?s)\b(?:public|protected|private):.*", "", covered)) or ["this section"]:
            yield line, name


def check_internal_members(source):
    if not source.is_public_header:
        return
    released = list(layers.RELEASED_INTERNAL_MEMBERS.get(source.path.removeprefix("framework/"), []))
    for line, name in internal_members(source):
        if name in released:
            released.remove(name)
        else:
            yield line, "internal_member", f"{name} would become public API: declare it in a header under internal/"
    for name in released:
        yield 1, "internal_member", f'{name} has no "Internal to" note: remove it from RELEASED_INTERNAL_MEMBERS'


def check_using(source):
    """clang-tidy finds these only in its slow run per file, because a unity file hides them."""
    if not source.is_cpp or source.path in EXEMPT_FROM_TIDY:
        return
    for m in re.finditer(r"^using [\w:]+::(\w+);", source.code, re.MULTILINE):
        line = source.line_at(m.start())
        is_used = re.search(rf"(?<![\w:.]){m[1]}\b", source.code[m.end() :])
        if not is_used and "NOLINT" not in source.lines[line - 1]:
            yield line, "unused_using", f"this file does not use {m[1]}: declare it in the files that do"


def check_todo(source):
    where = source.comments if source.is_cpp else source.text
    if source.path.endswith((".h", ".cc", ".proto", ".cmake", "CMakeLists.txt")):
        for m in re.finditer(r"\b(?:TODO|FIXME|XXX|HACK)\b", where):
            yield source.line_at(m.start()), "todo", "do it, or return kUnimplemented and say what is not built"


NAMED_FILE = re.compile(r"(?<![\w/.*-])(?:[\w-]+/)+[\w-]+\.(?:h|cc|md|proto)\b")


def check_named_files(source):
    """A comment's path starts in a folder above its file, in the framework, in the schemas, or in their example."""
    if not source.path.endswith((".h", ".cc", ".proto")):
        return
    folders = [*pathlib.PurePath(source.path).parents, "framework", "framework/daybook", "proto"]
    if source.path.startswith("proto/"):
        folders.append("examples/" + source.path.split("/")[1])
    for m in NAMED_FILE.finditer(source.comments):
        if not any((ROOT / folder / m[0]).exists() for folder in folders):
            yield source.line_at(m.start()), "missing_file", f"{m[0]} does not exist: name the file that has it now"


SYS_PATH_EDIT = re.compile(r"\bsys\.path(?:\.(?:insert|append|extend)\(|(?:\[.*?\])? *\+?=(?!=))")


def check_sys_path(source):
    if source.path.endswith(".py"):
        for m in SYS_PATH_EDIT.finditer(source.text):
            yield source.line_at(m.start()), "sys_path", "import by the full name, and start the file with python3 -m"


EXAMPLE_WORDS = re.compile(r"beneficiar|(?<![a-z])bos(?![a-z])|EBPCLI", re.IGNORECASE)


def check_example_words(source):
    """What the framework says, every service says: its literals and schemas do not speak of one example's domain."""
    if source.is_test or not source.path.startswith(("framework/", "proto/daybook/")):
        return
    includes = {line for line, _, _ in source.includes}
    for m in EXAMPLE_WORDS.finditer(source.text):
        line = source.line_at(m.start())
        if line not in includes and not (source.is_cpp and source.comments[m.start()] != " "):
            yield line, "example_words", f"{m.group()} belongs to an example: use a general term"


def check_listed(source, list_of):
    """Public headers are in their module's HEADERS, sources in some CMakeLists.txt: else nothing compiles them."""
    if not source.is_cpp or not source.path.startswith(("framework/", "examples/", "bench/")):
        return
    if source.is_header and not source.is_public_header:
        return
    folder, parts = source.path, []
    while "/" in folder:
        folder, last = folder.rsplit("/", 1)
        parts.insert(0, last)
        listed = list_of(folder + "/CMakeLists.txt")
        if listed is not None and re.search(rf"(?<![\w/]){re.escape('/'.join(parts))}(?![\w])", listed):
            return
    yield 1, "unlisted", "is in no CMakeLists.txt above it: nothing compiles it, and a header would not be installed"


def read_list(path):
    file = ROOT / path
    return file.read_text("utf-8") if file.is_file() else None


def findings_in(source, list_of=read_list):
    """(line, rule, message) of one file, before the allow-list."""
    for check in (check_includes, check_forbidden, check_guard, check_lengths, check_parameters, check_todo):
        yield from check(source)
    yield from check_internal_members(source)
    yield from check_using(source)
    yield from check_named_files(source)
    yield from check_sys_path(source)
    yield from raw_log.check(source)
    yield from check_example_words(source)
    yield from check_listed(source, list_of)


def files_of_git():
    listed = subprocess.run(
        ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT, capture_output=True
    )
    if listed.returncode == 0:
        names = listed.stdout.decode().split("\0")
    else:  # not a clone: every file outside the build folder
        names = [str(p.relative_to(ROOT)) for p in ROOT.rglob("*") if not {"build", ".cache"} & set(p.parts)]
    return sorted(n for n in names if n and (ROOT / n).is_file())


def is_linted(path):
    elsewhere = ("tests/repo/must_not_compile/cases/", "tests/repo/packaging/", "framework/daybook/tool/template/")
    if path.startswith(elsewhere) and path.endswith((".h", ".cc")):
        return False  # wrong on purpose; a user's project, with a root of its own
    return path.endswith((".h", ".cc", ".py", ".proto", ".cmake", "CMakeLists.txt")) or path == "dev"


def lint(paths, allowed=ALLOWED):
    """Every finding as text, and the number of files read."""
    used, found, count = set(), [], 0
    for path in filter(is_linted, paths):
        count += 1
        source = Source(path, (ROOT / path).read_text("utf-8", "replace"))
        for line, rule, message in findings_in(source):
            excuses = [a for a in allowed if a[0] == rule and fnmatch.fnmatch(path, a[1])]
            used.update(excuses)
            if not excuses:
                found.append(f"{path}:{line}: {rule}: {message}")
    return found, used, count


def main(arguments):
    if "--list" in arguments:
        for rule, (_, _, instead) in FORBIDDEN.items():
            print(f"{rule}: {instead}")
        return 0
    paths = [str(pathlib.Path(a).resolve().relative_to(ROOT)) for a in arguments] or files_of_git()
    found, used, count = lint(paths)
    if not arguments:
        for entry in ALLOWED:
            if entry not in used:
                found.append(f"tests/repo/lint/lint.py: ALLOWED: {entry[0]} in {entry[1]} excuses nothing: remove it")
        texts = {path: (ROOT / path).read_text("utf-8", "replace") for path in paths if path.endswith((".h", ".cc"))}
        found += public_headers.check(texts, (ROOT / public_headers.PAGE).read_text("utf-8"))
        for header in layers.RELEASED_INTERNAL_MEMBERS:
            if f"framework/{header}" not in paths:
                found.append(f"tests/repo/lint/layers.py: RELEASED_INTERNAL_MEMBERS: {header} is gone: remove it")
    for line in found:
        print(line)
    print(f"lint: {count} files, {len(found)} findings")
    return 1 if found or not count else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
