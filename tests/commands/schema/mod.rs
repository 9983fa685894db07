//! Validation by independent tools: the crate `boon` for JSON Schema, and `xmllint` for XML Schema.

use std::io::Write;
use std::process::Command;

use serde_json::Value as Json;

/// The official schema of SARIF 2.1.0.
pub(crate) const SARIF: &str = include_str!("vendored/sarif-2.1.0.json");
/// The schema of JUnit XML of Jenkins' xUnit plugin.
const JUNIT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/commands/schema/vendored/junit-10.xsd");

/// The schema violations in `document`, each with its place.
pub(crate) fn violations(schema: &Json, document: &Json) -> Vec<String> {
    let (mut compiler, mut schemas) = (boon::Compiler::new(), boon::Schemas::new());
    compiler.add_resource("urn:test:schema", schema.clone()).unwrap();
    let index = compiler.compile("urn:test:schema", &mut schemas).unwrap_or_else(|error| panic!("{error:#}"));
    schemas.validate(document, index).err().map(|error| leaves(&error)).unwrap_or_default()
}

fn leaves(error: &boon::ValidationError<'_, '_>) -> Vec<String> {
    if error.causes.is_empty() { vec![error.to_string()] } else { error.causes.iter().flat_map(leaves).collect() }
}

/// What `xmllint` objects to in a JUnit report.
pub(crate) fn junit_violations(document: &str) -> Vec<String> {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(document.as_bytes()).unwrap();
    let ran = Command::new("xmllint").args(["--noout", "--nonet", "--schema", JUNIT]).arg(file.path()).output();
    let ran = ran.unwrap_or_else(|error| panic!("cannot run xmllint ({error}): `apt-get install libxml2-utils`"));
    if ran.status.success() { Vec::new() } else { vec![String::from_utf8_lossy(&ran.stderr).into_owned()] }
}

mod needs_xmllint {
    use super::*;

    #[test]
    #[ignore = "needs xmllint"]
    fn invalid_documents_are_rejected() {
        let log = serde_json::json!({ "version": "2.0.0" });
        assert_eq!(violations(&serde_json::from_str(SARIF).unwrap(), &log).len(), 2);
        let suite = |inner: &str| format!("<testsuite name='a' tests='1' failures='0' errors='0'>{inner}</testsuite>");
        assert_eq!(junit_violations(&suite("<testcase name='a'/>")), [""; 0]);
        assert!(junit_violations(&suite("<testcase/>"))[0].contains("'name' is required"));
    }
}
