//! Many nodes, one box office: how a node lives with the others.
//!
//! Every group runs the same machine, and a node holds replicas of several. Group 1 has the directory and is the first
//! node's own; node `n` founds group `n`. A venue is placed in a group, an account shard as well, and whatever is decided
//! about them is decided at that group's home. A lone node is all of this with one group and nobody to speak to.
//!
//! | module | what it does |
//! |---|---|
//! | [`replica`] | how services reach a group's replica here |
//! | [`rpc`], [`home_client`] | bring questions to a group's home, wherever it is, and answers back |
//! | [`queries`] | what is read at homes |
//! | [`following`] | waits for a venue that moves |
//! | [`serving`], [`answering`] | runs the requests that other nodes send; commands and queries at this node's homes |
//! | [`spread`] | what every node knows: catalog, directory, what is free |
//! | [`pictures`] | brings the files of pictures to the nodes that need them |
//! | [`context`] | what the homes of a node share |
//! | [`workers`] | supervises background work: restarts, health and draining |
//! | [`identity`], [`newcomer`], [`joining`] | who a node is, and how it becomes one of the cluster |
//! | [`confinement`], [`admission`] | what a confined box office is given, and what is taken from it |
//! | [`peers`] | the nodes that a customer can be sent to |
//! | [`net`] | transport, membership, gossip and feed of a node |
//! | [`steward`] | sees that groups have their replicas where they should be, and their homes |
//! | [`migration`] | moves venues between groups while they sell |
//! | [`limits`] | changes what all groups allow |
//! | [`books`] | what organizers ask of the ledger |
//! | [`geo`] | which nodes are nearest to a customer |
//! | [`parted`] | settles what a replica alone had answered |
//! | [`reconciling`] | has an operator say whose state is right, where replicas differ without a majority |
//! | [`planning`] | works out beforehand what comes of an operator's decision |
//! | [`pace`] | measures round trips, and gives groups timeouts that fit them |
//! | [`wan`] | lets messages take as long as across the world |
//!
//! **Architecture invariants**: only the log decides who is home; what membership and gossip say are hints. Nothing here
//! knows HTTP: a request that is forwarded is bytes.

pub mod admission;
pub mod answering;
pub mod books;
pub mod confinement;
pub mod context;
pub mod following;
pub mod geo;
pub mod home_client;
pub mod identity;
pub mod joining;
pub mod limits;
pub mod migration;
pub mod net;
pub mod newcomer;
pub mod pace;
pub mod parted;
pub mod peers;
pub mod pictures;
pub mod planning;
pub mod queries;
pub mod reconciling;
pub mod replica;
pub mod rpc;
pub mod serving;
pub mod spread;
pub mod steward;
pub mod timekeeper;
pub mod wan;
pub mod workers;
