//! How far has a running check come with its properties? The terminal and the explorer show the same sentence:
//! "6 of 9 proved; open: safe-at, terminates, learnable".

/// The properties that a running check tries to prove. Only its result has verdicts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Claims {
    count: usize,
    open: Vec<String>,
}

impl Claims {
    pub(crate) fn new(open: Vec<String>) -> Self {
        Self { count: open.len(), open }
    }

    pub(super) fn open(&self) -> &[String] {
        &self.open
    }

    /// Several searches may prove the same property, or one that is not counted.
    pub(crate) fn prove(&mut self, names: &[String]) {
        self.open.retain(|name| !names.contains(name));
    }

    /// The sentence, with the names of at most `names_max` open properties. `None` if there is nothing to prove.
    pub(crate) fn sentence(&self, names_max: usize) -> Option<String> {
        if self.count == 0 {
            return None;
        }

        let mut sentence = format!("{} of {} proved", self.count - self.open.len(), self.count);
        let (named, others) = self.open.split_at(names_max.min(self.open.len()));
        if !named.is_empty() {
            sentence += &format!("; open: {}", named.join(", "));
            if !others.is_empty() {
                sentence += &format!(" and {} more", others.len());
            }
        }
        Some(sentence)
    }
}
