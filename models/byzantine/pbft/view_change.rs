//! View changes, section 4.4.

use std::collections::{BTreeMap, BTreeSet};

use quorate::Id;
use quorate::model::Gather;

use super::{Certificate, Cx, Deviation, Msg, Pbft, Proof, Replica, Request, Seq, View};

impl Replica {
    /// A replica whose timer expires leaves the view, and sends its checkpoint and certificates.
    pub(super) fn begin_view_change(&mut self, view: View, cx: &mut Cx) {
        self.changing = Some(view);
        if !self.hears(self.view, cx) {
            // Of the old view only the certificates count.
            self.slots.clear();
            self.commits.clear();
        }
        let judges = cx.judges(cx.id(), view);
        self.view_changes.retain(|(other, _), _| *other > view || *other == view && judges);
        self.prepares.retain(|(_, signer)| !cx.active_liars.is_empty() && (*signer == cx.id() || judges));
        self.said.retain(Msg::is_of_any_view);
        self.say(Msg::ViewChange { view, proof: self.proof(cx) }, cx);
    }

    /// `C` and `P`: the stable checkpoint, and of each later number the certificate of the latest view.
    fn proof(&self, cx: &Cx) -> Proof {
        let latest = |certificate: &&Certificate| {
            let same = self.certificates.iter().filter(|other| other.seq == certificate.seq);
            same.map(|other| other.view).max() == Some(certificate.view)
        };
        let mut prepared: BTreeSet<Certificate> = self.certificates.iter().filter(latest).copied().gather();
        if cx.has(Deviation::OmitCertificates) {
            prepared.clear();
        }
        Proof { stable: self.executed[..self.stable].to_vec(), prepared }
    }

    /// Handles the view change of another replica. The new primary needs it; if that primary lies, every replica needs
    /// it as evidence. A replica whose timer is not running joins the view change.
    pub(super) fn view_change(&mut self, view: View, proof: Proof, cx: &mut Cx) {
        let is_mine = self.changing == Some(view) && cx.judges(cx.id(), view);
        if is_mine || view > self.goal() && !self.waits(cx) {
            self.view_changes.insert((view, cx.sender()), proof);
            self.join(0, cx);
            self.begin_view(&BTreeMap::new(), cx);
        }
    }

    /// Section 4.5.2: f + 1 replicas that ask for later views make a replica ask for the earliest of these, and for
    /// the next one as long as that is so. At first `lies` of them are liars.
    fn join(&mut self, mut lies: usize, cx: &mut Cx) {
        while let Some(view) = self.drawn_to(lies, cx) {
            self.begin_view_change(view, cx);
            lies = 0;
        }
    }

    fn drawn_to(&self, lies: usize, cx: &Cx) -> Option<View> {
        let later: BTreeSet<(View, Id)> =
            self.view_changes.keys().copied().filter(|(view, _)| *view > self.goal()).gather();
        let others: BTreeSet<Id> = later.iter().map(|(_, id)| *id).gather();
        let view = later.first().map_or(self.goal() + 1, |(view, _)| *view);
        let is_drawn = others.len() + lies > cx.params.tolerated && !cx.has(Deviation::NoJoin);
        (is_drawn && view < cx.params.views && !self.waits(cx)).then_some(view)
    }

    /// Whether a prepare of a view that is over may be part of a certificate that a liar presents to it.
    pub(super) fn is_evidence(&self, told: Certificate, cx: &Cx) -> bool {
        let is_known = self.certificates.contains(&told) || told.seq <= self.stable;
        !cx.active_liars.is_empty()
            && !is_known
            && self.changing.is_some_and(|view| told.view < view && cx.judges(cx.id(), view))
    }

    /// Handles the view changes of the liars.
    pub(super) fn told_view_change(&mut self, claim: Option<Certificate>, cx: &mut Cx) {
        self.join(cx.active_liars.len(), cx);
        if self.is_valid(claim, cx) {
            self.begin_view(&cx.their_proofs(claim), cx);
        }
    }

    /// Whether a certificate can be presented: 2f backups have signed a prepare, and the primary a pre-prepare, which
    /// it has where a correct backup has signed.
    fn is_valid(&self, claim: Option<Certificate>, cx: &Cx) -> bool {
        let Some(claim) = claim else { return true };
        let signers = self.prepares.iter().filter(|(prepare, _)| *prepare == claim).count();
        let is_proposed = signers > 0 || cx.lying_primary(claim.view).is_some();
        let is_signed = is_proposed && signers + cx.lying_backups(claim.view) >= cx.params.quorum() - 1;
        let is_shown = self.certificates.contains(&claim) || is_signed;
        claim.view < self.goal() && (is_shown || cx.has(Deviation::ForgedCertificate))
    }

    /// The new primary has 2f + 1 view changes, its own and the `lies` included, and begins the view.
    fn begin_view(&mut self, lies: &BTreeMap<Id, Proof>, cx: &mut Cx) {
        let Some(view) = self.changing.filter(|view| cx.primary_of(*view) == cx.id()) else { return };
        let others = self.view_changes.iter().filter(|((of, _), _)| *of == view).map(|((_, id), proof)| (*id, proof));
        let mut proofs: BTreeMap<Id, Proof> = others.map(|(id, proof)| (id, proof.clone())).gather();
        proofs.insert(cx.id(), self.proof(cx));
        proofs.extend(lies.clone());
        if proofs.len() >= cx.view_changes_needed() {
            self.enter(view, &proofs, cx);
            self.say(Msg::NewView { view, proofs }, cx);
            self.propose(cx);
        }
    }

    /// A backup enters a view that a correct primary begins, unless it has asked for a later one. That later view
    /// change would omit anything that it prepared now. The content of the message is signed, and the primary has
    /// checked it.
    pub(super) fn new_view(&mut self, view: View, proofs: &BTreeMap<Id, Proof>, cx: &mut Cx) {
        let is_given_up = view < self.goal() && !cx.has(Deviation::ReturnToOldView);
        if view > self.view && !is_given_up {
            self.enter(view, proofs, cx);
        }
    }

    /// A lying primary begins the view with view changes of its choice.
    pub(super) fn told_new_view(&mut self, claim: Option<Certificate>, signers: &BTreeSet<Id>, cx: &mut Cx) {
        let Some(view) = self.changing.filter(|view| cx.lying_primary(*view).is_some()) else { return };
        let shown = |signer: &Id| match *signer == cx.id() {
            true => Some((cx.id(), self.proof(cx))),
            false => Some((*signer, self.view_changes.get(&(view, *signer))?.clone())),
        };
        let mut proofs: BTreeMap<Id, Proof> = signers.iter().filter_map(shown).gather();
        let is_complete = proofs.len() == signers.len();
        proofs.extend(cx.their_proofs(claim));
        if is_complete && self.is_valid(claim, cx) && proofs.len() >= cx.view_changes_needed() {
            self.enter(view, &proofs, cx);
        }
    }

    /// The view begins: the stable checkpoint is the latest that was shown, and what comes after it is proposed again.
    fn enter(&mut self, view: View, proofs: &BTreeMap<Id, Proof>, cx: &mut Cx) {
        (self.view, self.changing) = (view, None);
        self.said.retain(Msg::is_of_any_view);
        self.slots.clear();
        self.commits.clear();
        self.view_changes.retain(|(other, _), _| *other > view);
        // Prepares of others can be received again. After the last view they are not needed.
        self.prepares.retain(|(_, signer)| *signer == cx.id() && view + 1 < cx.params.views);
        let latest = proofs.values().map(|proof| &proof.stable).max_by_key(|state| state.len());
        if let Some(latest) = latest.filter(|_| !cx.has(Deviation::IgnoreCheckpoint)) {
            self.settle(latest, cx);
        }
        for (seq, request) in self.proposed_again(proofs, cx) {
            self.accept(Certificate { seq, view, request }, cx);
        }
    }

    /// `O`: for each number up to the last that was shown to be prepared, the request of the latest view; the null
    /// request where nothing is shown. If a deviation prepares different requests in one view, the greatest wins.
    fn proposed_again(&self, proofs: &BTreeMap<Id, Proof>, cx: &Cx) -> BTreeMap<Seq, Request> {
        let mut shown: BTreeSet<Certificate> =
            proofs.values().flat_map(|proof| proof.prepared.iter().copied()).gather();
        if cx.has(Deviation::NoCertificates) {
            shown.clear();
        }
        let last = shown.iter().map(|certificate| certificate.seq).max().unwrap_or(0);
        let latest = |seq: Seq| {
            let same = shown.iter().filter(|certificate| certificate.seq == seq);
            same.max_by_key(|certificate| (certificate.view, certificate.request)).map(|latest| latest.request)
        };
        (self.stable + 1..=last).map(|seq| (seq, latest(seq).unwrap_or(Request::Null))).gather()
    }
}

impl Pbft {
    /// The content of the liars' view changes.
    fn their_proofs(&self, claim: Option<Certificate>) -> BTreeMap<Id, Proof> {
        let proof = Proof { stable: Vec::new(), prepared: claim.into_iter().gather() };
        self.active_liars.iter().map(|liar| (*liar, proof.clone())).gather()
    }

    fn view_changes_needed(&self) -> usize {
        let needed = self.params.quorum();
        if self.has(Deviation::ViewChangeQuorumSmall) { needed - 1 } else { needed }
    }
}
