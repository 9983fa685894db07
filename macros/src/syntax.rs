//! A declaration as data.

use heck::ToKebabCase;
use proc_macro2::{Group, TokenStream};
use syn::ext::IdentExt;
use syn::{Attribute, Expr, ExprLit, Ident, ImplItem, Item, Lit, LitStr, Meta, Type, Visibility};

/// Everything inside `protocol!`.
pub(crate) struct Declaration {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) vis: Visibility,
    pub(crate) ident: Ident,
    /// Fields of the protocol's card.
    pub(crate) card: Vec<(Ident, LitStr)>,
    pub(crate) params: Listed<Param>,
    /// The name of the struct for a list of parameters.
    pub(crate) params_ident: Ident,
    pub(crate) params_attrs: Vec<Attribute>,
    pub(crate) deviations: Listed<Deviation>,
    pub(crate) deviations_attrs: Vec<Attribute>,
    /// Enums, structs and aliases.
    pub(crate) data: Vec<Item>,
    /// What makes an instance, in the order of the source.
    pub(crate) setup: Vec<Setup>,
    /// What handlers save by hand. It takes the place of `saved` fields.
    pub(crate) storage: Option<Box<Type>>,
    /// Whether a state is shown inside the name of its role's type.
    pub(crate) is_tagged: bool,
    pub(crate) history: Option<History>,
    /// The sequential object whose calls are recorded.
    pub(crate) calls: Option<Box<Type>>,
    pub(crate) network: Option<Ident>,
    pub(crate) timed: Option<Timed>,
    pub(crate) connections: Vec<Connection>,
    pub(crate) symmetric: Vec<Ident>,
    /// Whether the protocol says that no nodes are interchangeable.
    pub(crate) is_asymmetric: bool,
    pub(crate) labels: Option<TokenStream>,
    pub(crate) properties: Vec<Property>,
    /// A list of properties in the long form.
    pub(crate) more_properties: Option<Expr>,
    /// Items of `impl Protocol`. They take the place of generated ones.
    pub(crate) overrides: Vec<ImplItem>,
}

/// A list that becomes a type, or a type that is defined elsewhere.
pub(crate) enum Listed<T> {
    Here(Vec<T>),
    Elsewhere(Box<Type>),
}

pub(crate) struct Param {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) ident: Ident,
    pub(crate) ty: Type,
    pub(crate) default: Expr,
    pub(crate) bounds: Option<Expr>,
}

pub(crate) struct Deviation {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) ident: Ident,
    pub(crate) breaks: Option<Ident>,
}

pub(crate) enum Setup {
    Let { attrs: Vec<Attribute>, ident: Ident, ty: Box<Type>, value: Expr },
    Require { condition: Expr, message: TokenStream },
    Role(Box<Role>),
}

/// The protocol's own timed mode.
pub(crate) struct Timed {
    pub(crate) tick_ms: Expr,
    /// The most ticks that a message takes.
    pub(crate) delay: Expr,
    /// Whether a node makes its choices before time passes.
    pub(crate) chooses_at_once: bool,
}

/// The connections between the nodes of two roles.
pub(crate) struct Connection {
    pub(crate) roles: [Ident; 2],
    pub(crate) notice: Expr,
}

pub(crate) struct Role {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) ident: Ident,
    pub(crate) ty: Type,
    /// `None` for exactly one member.
    pub(crate) count: Option<Expr>,
    pub(crate) body: RoleBody,
    /// The first state, if the user declares the role's type. The macro then knows none of its fields.
    pub(crate) first_state: Option<Expr>,
    /// For a ready-made store: the name of its type in the module `stores`.
    pub(crate) store: Option<Ident>,
}

pub(crate) enum RoleBody {
    /// A struct with this name and these fields.
    State(Ident, Vec<Field>),
    /// An expression for a stateright actor.
    Actor(Expr),
}

#[derive(Clone)]
pub(crate) struct Field {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) is_saved: bool,
    pub(crate) ident: Ident,
    pub(crate) ty: Type,
    pub(crate) initial: Option<Expr>,
}

pub(crate) struct History {
    pub(crate) ty: Box<Type>,
    /// `None` for the default of the type.
    pub(crate) first: Option<Expr>,
}

/// A property or an assumption.
pub(crate) struct Property {
    pub(crate) attrs: Vec<Attribute>,
    pub(crate) kind: Ident,
    pub(crate) ident: Ident,
    pub(crate) arguments: Vec<Ident>,
    /// The role among the arguments that has `each` before it. The body gets one of its nodes at a time.
    pub(crate) each: Option<Ident>,
    pub(crate) fairness: Option<Expr>,
    /// `None` for `bool`.
    pub(crate) returns: Option<Type>,
    /// The request of a `leads_to` property.
    pub(crate) request: Option<Group>,
    pub(crate) body: Group,
}

/// The keywords that begin a property, with the variant of `PropertyKind`.
pub(crate) const KINDS: [(&str, &str); 9] = [
    ("always", "Always"),
    ("always_step", "AlwaysStep"),
    ("refines", "AlwaysStep"),
    ("sometimes", "Sometimes"),
    ("no_deadlock", "NoDeadlock"),
    ("eventually", "Eventually"),
    ("eventually_always", "EventuallyAlways"),
    ("always_possible", "AlwaysPossible"),
    ("leads_to", "LeadsTo"),
];

/// What a condition can take beside the roles and `calls`. No role can have one of these names.
pub(crate) const ARGUMENTS: [&str; 4] = ["params", "protocol", "history", "in_flight"];

impl Declaration {
    pub(crate) fn roles(&self) -> impl Iterator<Item = &Role> {
        self.setup.iter().filter_map(|setup| if let Setup::Role(role) = setup { Some(&**role) } else { None })
    }

    /// The fields of the protocol beside `params` and `deviations`.
    pub(crate) fn names(&self) -> impl Iterator<Item = &Ident> {
        self.setup.iter().filter_map(|setup| match setup {
            Setup::Let { ident, .. } => Some(ident),
            Setup::Role(role) => Some(&role.ident),
            Setup::Require { .. } => None,
        })
    }

    pub(crate) fn role(&self, ident: &Ident) -> Option<&Role> {
        self.roles().find(|role| role.ident == *ident)
    }

    /// The role that defines a struct. Later roles may share it.
    pub(crate) fn first_role_of(&self, name: &Ident) -> Option<&Role> {
        self.roles().find(|role| matches!(&role.body, RoleBody::State(own, _) if own == name))
    }

    /// The roles that the reductions try as symmetric, if the protocol declares none.
    pub(crate) fn guessed_symmetric(&self) -> impl Iterator<Item = &Role> {
        let is_open = self.symmetric.is_empty() && !self.is_asymmetric && self.actor().is_none();
        self.roles().filter(move |role| role.count.is_some() && is_open)
    }

    /// Whether a role is a ready-made store.
    pub(crate) fn has_stores(&self) -> bool {
        self.roles().any(|role| role.store.is_some())
    }

    /// The type of the actors, if they are written by hand.
    pub(crate) fn actor(&self) -> Option<&Type> {
        self.roles().next().filter(|role| matches!(role.body, RoleBody::Actor(_))).map(|role| &role.ty)
    }

    /// The name of a generated type that handlers do not need. It gives way to a type of the user.
    pub(crate) fn generated(&self, name: &str) -> Ident {
        match self.has_role_struct(name) || self.declares(name) {
            true => self.generated(&format!("Node{name}")),
            false => quote::format_ident!("{name}"),
        }
    }

    pub(crate) fn has_role_struct(&self, name: &str) -> bool {
        self.roles().any(|role| matches!(&role.body, RoleBody::State(own, _) if own == name))
    }

    /// Whether the protocol declares `history`, `calls` or both.
    pub(crate) fn records(&self) -> bool {
        self.history.is_some() || self.calls.is_some()
    }

    /// Whether the protocol declares both `history` and `calls`. Its history is then a `WithCalls`.
    pub(crate) fn has_two_histories(&self) -> bool {
        self.history.is_some() && self.calls.is_some()
    }

    /// Whether an argument of a condition is the history or a part of it. `calls` may also be the name of a role.
    pub(crate) fn is_recorded(&self, argument: &Ident) -> bool {
        argument == "history" || argument == "calls" && self.role(argument).is_none()
    }

    pub(crate) fn declares(&self, name: &str) -> bool {
        self.data.iter().filter_map(item_ident).any(|ident| ident == name)
    }
}

impl Property {
    /// Whether the body gets a slice for this role.
    pub(crate) fn takes_slice_of(&self, role: &Role) -> bool {
        role.count.is_some() && !self.is_for_each(role)
    }

    pub(crate) fn is_for_each(&self, role: &Role) -> bool {
        self.each.as_ref() == Some(&role.ident)
    }

    /// Whether it needs a condition for each node, because it can hold for each and not for all at once.
    pub(crate) fn has_subjects(&self) -> bool {
        let kinds = ["always_step", "eventually", "leads_to", "always_possible"];
        self.each.is_some() && kinds.iter().any(|kind| self.kind == kind)
    }
}

impl Role {
    pub(crate) fn fields(&self) -> &[Field] {
        match &self.body {
            RoleBody::State(_, fields) => fields,
            RoleBody::Actor(_) => &[],
        }
    }
}

impl<T> Listed<T> {
    pub(crate) fn here(&mut self) -> &mut [T] {
        match self {
            Self::Here(list) => list,
            Self::Elsewhere(_) => &mut [],
        }
    }
}

pub(crate) fn item_ident(item: &Item) -> Option<&Ident> {
    match item {
        Item::Enum(item) => Some(&item.ident),
        Item::Struct(item) => Some(&item.ident),
        Item::Type(item) => Some(&item.ident),
        _ => None,
    }
}

/// The fields of a struct, or of all variants of an enum.
pub(crate) fn item_fields(item: &mut Item) -> impl Iterator<Item = &mut syn::Field> {
    let fields = match item {
        Item::Enum(item) => item.variants.iter_mut().flat_map(|variant| &mut variant.fields).collect(),
        Item::Struct(item) => item.fields.iter_mut().collect(),
        _ => Vec::new(),
    };
    fields.into_iter()
}

/// The name in specs and on the command line.
pub(crate) fn kebab(ident: &Ident) -> String {
    ident.unraw().to_string().to_kebab_case()
}

/// The first paragraph of the documentation in one line, or else the name in words.
pub(crate) fn summary(attrs: &[Attribute], ident: &Ident) -> String {
    let lines = attrs.iter().filter_map(|attr| match &attr.meta {
        Meta::NameValue(pair) if pair.path.is_ident("doc") => match &pair.value {
            Expr::Lit(ExprLit { lit: Lit::Str(line), .. }) => Some(line.value().trim().to_owned()),
            _ => None,
        },
        _ => None,
    });
    let text = lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" ");
    if text.is_empty() { kebab(ident).replace('-', " ") } else { text }
}

/// The end of a message about an unknown name: the nearest known one, or all.
pub(crate) fn hint(name: &Ident, known: &[String]) -> String {
    let likeness = |other: &&String| strsim::normalized_damerau_levenshtein(&name.to_string(), other);
    let nearest = known.iter().max_by(|one, other| likeness(one).total_cmp(&likeness(other)));
    match nearest.filter(|nearest| likeness(nearest) >= 0.6) {
        Some(nearest) => format!("did you mean `{nearest}`?"),
        None if known.is_empty() => "there is none".to_owned(),
        None => format!("expected one of `{}`", known.join("`, `")),
    }
}
