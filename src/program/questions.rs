//! Textbook questions about the protocols of a program, and the names that textbooks use.

use quorate_core::engine::Verdict;

use crate::text::shell::shell_word;

/// The protocols of one subject, such as consensus.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Chapter {
    pub title: &'static str,
    /// The phrases by which people search for its protocols.
    pub keywords: &'static str,
    pub topics: &'static [Topic],
}

/// One protocol, and what readers ask about it.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Topic {
    pub protocol: &'static str,
    /// Its other usual names, such as `2pc`.
    pub names: &'static [&'static str],
    /// The protocols whose questions are also about this one.
    pub see_also: &'static [&'static str],
    pub questions: &'static [Question],
}

/// A question, and the verdict of a built-in check that answers it.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Question {
    pub text: &'static str,
    pub answer: &'static str,
    /// The name of the check.
    pub check: &'static str,
    pub property: &'static str,
    pub verdict: Verdict,
    /// Whether its check shows how to keep the property, so that a violation refers to it.
    pub is_cure: bool,
    /// If the property holds: the `sometimes` property whose run shows what the answer says.
    pub witness: Option<&'static str>,
    pub famous: Option<Story>,
}

/// A well-known bug, with which the explorer's start page opens.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Famous {
    pub title: &'static str,
    pub story: &'static str,
    pub protocol: &'static str,
    /// The name of the check that shows it.
    pub check: &'static str,
}

/// The text with which a question appears among those bugs.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Story {
    pub title: &'static str,
    /// What goes wrong, in a sentence or two.
    pub story: &'static str,
}

impl Question {
    pub const fn holds(property: &'static str, check: &'static str) -> Self {
        Self {
            text: "",
            answer: "",
            check,
            property,
            verdict: Verdict::Holds,
            is_cure: false,
            witness: None,
            famous: None,
        }
    }

    pub const fn cured(property: &'static str, check: &'static str) -> Self {
        Self { is_cure: true, ..Self::holds(property, check) }
    }

    pub const fn violated(property: &'static str, check: &'static str) -> Self {
        Self { verdict: Verdict::Violated, ..Self::holds(property, check) }
    }

    pub const fn reachable(property: &'static str, check: &'static str) -> Self {
        Self { verdict: Verdict::Reachable, ..Self::holds(property, check) }
    }

    #[must_use]
    pub const fn answers(self, text: &'static str, answer: &'static str) -> Self {
        Self { text, answer, ..self }
    }

    #[must_use]
    pub const fn shown_by(self, witness: &'static str) -> Self {
        Self { witness: Some(witness), ..self }
    }

    #[must_use]
    pub const fn famous_as(self, title: &'static str, story: &'static str) -> Self {
        Self { famous: Some(Story { title, story }), ..self }
    }
}

impl Topic {
    /// The command that answers one of its questions.
    pub fn command(&self, question: &Question) -> String {
        format!("quorate check {} --name {}", self.protocol, shell_word(question.check))
    }
}
