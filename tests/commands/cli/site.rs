//! `quorate docs`: the website.

use quorate::exit::Exit;

use super::Project;

#[test]
fn each_protocol_has_a_page_with_its_checks_and_counterexamples() {
    let checks = "[[check]]\nname = \"all <b>get</b> in\"\ndeviations = [\"let-all-in\"]\nexpect = { one-at-a-time = \"violated\" }\n";
    let project = Project::with_spec("site", checks);
    let ran = project.run(&["docs", "out/site"]);
    assert_eq!((ran.exit, &ran.out[..]), (Exit::Expected, ""), "{}", ran.err);
    assert!(ran.err.contains("open out/site/index.html"), "{}", ran.err);
    assert!(project.read("out/site/index.html").contains("<a href=\"protocols/turnstile.html\">"));
    let page = project.read("out/site/protocols/turnstile.html");
    assert!(page.contains("../counterexamples/turnstile.html#all-bgetb-in") && !page.contains("<b>"), "{page}");
    let page = project.read("out/site/counterexamples/turnstile.html");
    assert!(page.contains("<h2 id=\"all-bgetb-in\">all &lt;b&gt;get&lt;/b&gt; in</h2>"), "{page}");
    assert!(page.contains("<code>one-at-a-time</code> is violated") && page.contains("  1  "), "{page}");
}

#[test]
fn a_protocol_is_shown_with_its_checks() {
    let project = Project::with_spec("show-checks", "[[check]]\nname = \"two clients\"\n");
    let out = project.run(&["show", "turnstile"]).out;
    assert!(out.contains("\nchecks\n  two clients"), "{out}");
    // A mistake in a spec does not hide the names that are needed to correct it.
    project.write("specs/turnstile.toml", "protocol = \"turnstile\"\n[[check]]\nnam = \"a\"\n");
    let ran = project.run(&["show", "turnstile"]);
    assert!(ran.exit == Exit::Expected && ran.out.contains("deviations") && ran.err.contains("quorate check"));
}
