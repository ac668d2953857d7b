//! Checks the npm workspaces, which are the JavaScript client and the web app, and verifies that
//! the committed build is up to date. Separate steps run the unit tests and the browser tests.

use super::tests::{SHOWN_LINES, not_run};
use crate::libtest::Ignored;
use crate::priority::use_idle_time;
use crate::process::{capture, command, is_ci, output};
use crate::report::Report;
use crate::system_package::{SystemPackage, install_missing};
use crate::tree::{Tree, walk};
use crate::web_tests::{WebTests, browser_failures, browser_results, spec_results};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

/// The web app's source.
const SOURCE: &str = "apps/chat/web";
/// The built web app. It is committed, so that building the crate does not require Node.
const BUILT: &str = "apps/chat/dist";
/// The directory of the fresh build for comparison, relative to the target directory.
const REBUILT: &str = "xtask-page";
/// The browser for the tests.
const BROWSER: SystemPackage =
    SystemPackage { name: "chromium", programs: &["chromium", "chromium-browser", "google-chrome"] };
/// A lighter build of that browser, which most tests prefer, and the packages for the test that
/// also runs in Firefox and WebKit. WebKit's window needs a screen (`xvfb`) and icons (`librsvg2`).
/// Its audio recorder, codecs and video output come from the `gstreamer` packages. Firefox plays no
/// audio without an output, so `pulseaudio` provides a silent one.
const MORE_BROWSERS: [SystemPackage; 10] = [
    SystemPackage { name: "chromium-headless-shell", programs: &["chromium-headless-shell"] },
    SystemPackage { name: "chromium-driver", programs: &["chromedriver"] },
    SystemPackage { name: "firefox-esr", programs: &["firefox-esr"] },
    SystemPackage { name: "webkit2gtk-driver", programs: &["WebKitWebDriver"] },
    SystemPackage { name: "librsvg2-common", programs: &["/usr/share/doc/librsvg2-common/copyright"] },
    SystemPackage { name: "xvfb", programs: &["Xvfb"] },
    SystemPackage { name: "pulseaudio", programs: &["pulseaudio"] },
    SystemPackage {
        name: "gstreamer1.0-plugins-bad",
        programs: &["/usr/share/doc/gstreamer1.0-plugins-bad/copyright"],
    },
    SystemPackage { name: "gstreamer1.0-gl", programs: &["/usr/share/doc/gstreamer1.0-gl/copyright"] },
    SystemPackage { name: "gstreamer1.0-libav", programs: &["/usr/share/doc/gstreamer1.0-libav/copyright"] },
];
/// The environment variable that tells the browser tests where to write their results.
const RESULTS_VARIABLE: &str = "OUTVOTE_PAGE_RESULTS";
/// The results file, relative to the target directory.
const RESULTS: &str = "xtask-page.json";
/// Tells the tests which browser to start, so that they download none.
const BROWSER_VARIABLE: &str = "PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH";

pub(crate) fn run(tree: &Tree) -> Report {
    if !tree.path(SOURCE).join("package.json").is_file() {
        return Report::one_failed(format!(
            "{SOURCE}/package.json is missing, so the web app cannot be checked"
        ));
    }
    if let Err(reason) = install_dependencies(tree) {
        return Report::one_failed(reason);
    }
    // Install the browsers while other steps compile. The browser tests report any failure.
    let _ = BROWSER.find_or_install(tree).and_then(|_| install_missing(tree, &MORE_BROWSERS));
    // The downloads above must not be slowed down, because they could time out.
    use_idle_time();
    let linted = output(&mut npm(tree, &["run", "check"]), &failure_of("check"));
    linted.and_then(|_| check_build_is_current(tree)).unwrap_or_else(Report::one_failed)
}

/// Runs the unit tests.
pub(crate) fn unit_tests(tree: &Tree) -> Report {
    if !tree.path("node_modules").is_dir() {
        return Report::one_failed("the web app's dependencies are missing; run the step `page` first");
    }
    let tested = capture(&mut npm(tree, &["run", "test"]));
    let mut report =
        tested.as_ref().map(|finished| count(spec_results(&finished.stdout))).unwrap_or_default();
    report.failures.extend(tested.and_then(|finished| finished.stdout_or(&failure_of("test"))).err());
    report
}

/// Reports the tests that passed and the tests that were skipped.
fn count(tests: WebTests) -> Report {
    if tests == WebTests::default() {
        return Report::one_failed("no test passed or was skipped, which counts as a failure");
    }
    let skipped: Vec<Ignored> =
        tests.skipped.into_iter().map(|name| Ignored { name, reason: String::new() }).collect();
    Report { passed: tests.passed, times: tests.times, ..not_run(&skipped, is_ci()) }
}

/// Runs npm in the repository's root, whose scripts cover all workspaces.
fn npm(tree: &Tree, arguments: &[&str]) -> Command {
    command(tree.root(), "npm", arguments)
}

fn failure_of(script: &str) -> String {
    format!("`npm run {script}` fails")
}

fn install_dependencies(tree: &Tree) -> Result<String, String> {
    let mut install = npm(tree, &["ci", "--no-audit", "--no-fund"]);
    // The tests use the system's browser, so Playwright must not download its own.
    install.env("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1");
    output(&mut install, "`npm ci` fails; update package-lock.json with `npm install`")
}

/// Checks that a fresh build equals the committed one byte for byte. It builds into another
/// directory, because a compiler may be reading the committed files.
fn check_build_is_current(tree: &Tree) -> Result<Report, String> {
    let folder =
        std::path::absolute(tree.target().join(REBUILT)).map_err(|error| format!("{REBUILT}: {error}"))?;
    output(
        npm(tree, &["run", "build", "--workspace", SOURCE, "--", "--emptyOutDir", "--outDir"]).arg(&folder),
        &failure_of("build"),
    )?;
    let before = contents(&tree.path(BUILT));
    let after = contents(&folder);
    let names = before.keys().chain(after.keys());
    let mut stale: Vec<String> = names
        .filter(|name| match (before.get(*name), after.get(*name)) {
            // Node versions compress differently. A test of the web app decompresses these files.
            (Some(_), Some(_)) if name.ends_with(".br") || name.ends_with(".gz") => false,
            (committed, built) => committed != built,
        })
        .map(|name| format!("{BUILT}/{name}"))
        .collect();
    stale.sort();
    stale.dedup();
    if after.is_empty() {
        return Err("the web app's build produced no files".to_owned());
    }
    let describe = |name| format!("{name} is out of date; run `npm run build` and commit the result");
    Ok(Report { failures: stale.iter().map(describe).collect(), ..Report::default() })
}

/// Reads every file below a directory, keyed by its relative path.
fn contents(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut names = Vec::new();
    walk(folder, folder, &mut names);
    names
        .into_iter()
        .filter_map(|name| fs::read(folder.join(&name)).ok().map(|bytes| (name, bytes)))
        .collect()
}

/// Runs the browser tests, which start the real `outvote` program.
pub(crate) fn tests(tree: &Tree) -> Report {
    let browser = match BROWSER.find_or_install(tree) {
        Ok(browser) => browser,
        Err(reason) if is_ci() => return Report::one_failed(reason),
        Err(reason) => return Report::one_skipped(reason),
    };
    let missing = match install_missing(tree, &MORE_BROWSERS) {
        Err(reason) if is_ci() => return Report::one_failed(reason),
        outcome => outcome.err(),
    };
    // The JavaScript client's tests also start the tutorial's program, which is one of the tools.
    if let Err(reason) = super::product_tests::built(tree).and_then(|_| super::tool_tests::built(tree)) {
        return Report::one_failed(reason);
    }
    let list = tree.target().join(RESULTS);
    // What an earlier run left there; that there was none is fine.
    let _ = fs::remove_file(&list);
    let mut tests = npm(tree, &["run", "test:browser"]);
    tests.env(BROWSER_VARIABLE, browser).env("OUTVOTE_BINARY", tree.target().join("release/outvote"));
    let tested = capture(tests.env(RESULTS_VARIABLE, &list));
    let mut report = count(browser_results(&fs::read_to_string(&list).unwrap_or_default()));
    report.failures.extend(tested.iter().flat_map(|run| browser_failures(&run.stdout, SHOWN_LINES)));
    if report.failures.is_empty() {
        report.failures.extend(tested.and_then(|run| run.stdout_or(&failure_of("test:browser"))).err());
    }
    report.warnings.extend(missing);
    report
}
