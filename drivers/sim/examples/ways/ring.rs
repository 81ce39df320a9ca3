//! The nodes of a settled ring, and their links. Spec: ring, "Links".

/// The nodes are spread over a square, as in `size.toml`. This is its side, and the least delay, in ms.
const SIDE_MS: f32 = 106.0;
const LEAST_DELAY_MS: f32 = 5.0;
/// The members on each side of a point that MEMBERS names, and that a node behind a NAT knows.
const NAMED: usize = 4;
const KNOWN: usize = 8;
/// The size of the ring is estimated from so many members. Spec OVL-20.
const SAMPLE: usize = 6;

/// How many nodes there are, how many of them are members, and how many of those are servers.
#[derive(Clone, Copy)]
pub(crate) struct Sizes {
    pub(crate) nodes: usize,
    pub(crate) members: usize,
    pub(crate) servers: usize,
}

/// The generator `SplitMix64`.
#[derive(Default)]
pub(crate) struct Random(u64);

impl Random {
    fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    pub(crate) fn below(&mut self, bound: usize) -> usize {
        (self.bits() % bound as u64) as usize
    }

    fn coordinate(&mut self) -> f32 {
        self.bits() as f32 / u64::MAX as f32 * SIDE_MS
    }
}

pub(crate) struct Node {
    /// A node that is no member has its handle here.
    pub(crate) position: u64,
    pub(crate) handle: u64,
    /// Its own estimate of the number of members.
    size: u64,
    x: f32,
    y: f32,
    is_server: bool,
}

impl Node {
    /// The mean distance between members, by its estimate.
    pub(crate) const fn spacing(&self) -> u64 {
        u64::MAX / self.size
    }

    pub(crate) fn round_trip(&self, other: &Self) -> u64 {
        let (dx, dy) = (self.x - other.x, self.y - other.y);
        let delay = (dx * dx + dy * dy).sqrt().max(LEAST_DELAY_MS);
        (2.0 * delay) as u64
    }

    /// Spec RNG-14.
    pub(crate) fn cost(&self, relay: &Self) -> u64 {
        const SERVER_MS: u64 = 10;
        const OTHER_MS: u64 = 50;
        self.round_trip(relay) + if relay.is_server { SERVER_MS } else { OTHER_MS }
    }

    /// Spec RNG-11.
    fn long_links(&self) -> u64 {
        const OF_SERVER: u64 = 14;
        const OF_OTHER: u64 = 2;
        let most = if self.is_server { OF_SERVER } else { OF_OTHER };
        most.min(self.size / 4)
    }

    /// It refuses ASK from so many neighbours on. Spec OVL-10.
    const fn limit(&self) -> usize {
        const OF_SERVER: usize = 112;
        const OF_OTHER: usize = 16;
        if self.is_server { OF_SERVER } else { OF_OTHER }
    }
}

/// The distance between two points, the shorter way round.
pub(crate) fn gap(a: u64, b: u64) -> u64 {
    a.wrapping_sub(b).min(b.wrapping_sub(a))
}

pub(crate) struct Ring {
    /// The members come first, in the order of their positions.
    pub(crate) nodes: Vec<Node>,
    pub(crate) members: usize,
    neighbours: Vec<Vec<u32>>,
}

impl Ring {
    pub(crate) fn settled(sizes: Sizes, random: &mut Random) -> Self {
        let node = |number| {
            let handle = random.bits();
            Node {
                position: if number < sizes.members {
                    random.bits()
                } else {
                    handle
                },
                handle,
                size: 0,
                x: random.coordinate(),
                y: random.coordinate(),
                is_server: number < sizes.servers,
            }
        };
        let mut nodes: Vec<Node> = (0..sizes.nodes).map(node).collect();
        nodes[..sizes.members].sort_by_key(|member| member.position);
        let mut ring = Self {
            nodes,
            members: sizes.members,
            neighbours: vec![Vec::new(); sizes.nodes],
        };
        for node in 0..sizes.nodes {
            ring.nodes[node].size = ring.estimate_size(node);
            ring.link_to_homes(node);
        }
        for member in 0..sizes.members {
            ring.link(member, (member + 1) % sizes.members);
            ring.link(member, (member + 2) % sizes.members);
        }
        for member in 0..sizes.members {
            ring.add_long_links(member, random);
        }
        ring
    }

    pub(crate) fn link_ends(&self) -> usize {
        self.neighbours.iter().map(Vec::len).sum()
    }

    pub(crate) fn are_linked(&self, a: usize, b: usize) -> bool {
        self.neighbours[a].contains(&(b as u32))
    }

    /// A node's neighbours that are members.
    pub(crate) fn linked_members(&self, node: usize) -> impl Iterator<Item = usize> {
        let neighbours = self.neighbours[node].iter().map(|other| *other as usize);
        neighbours.filter(|other| *other < self.members)
    }

    fn link(&mut self, a: usize, b: usize) {
        if a != b && !self.are_linked(a, b) {
            self.neighbours[a].push(b as u32);
            self.neighbours[b].push(a as u32);
        }
    }

    /// So many members on each side of a point.
    fn around(&self, point: u64, each_side: usize) -> Vec<usize> {
        let members = &self.nodes[..self.members];
        let next = self.members + members.partition_point(|member| member.position < point);
        let numbers = next - each_side..next + each_side;
        numbers.map(|number| number % self.members).collect()
    }

    /// Spec OVL-20.
    fn estimate_size(&self, node: usize) -> u64 {
        let own = self.nodes[node].position;
        let near = self.around(own, SAMPLE).into_iter();
        let mut gaps: Vec<u64> = near
            .map(|member| gap(self.nodes[member].position, own))
            .collect();
        gaps.sort_unstable();
        let others = SAMPLE as u64 - u64::from(node < self.members);
        let step = (gaps[SAMPLE - 1] / (others - 1)).max(1);
        (u64::MAX / 2 / step).max(SAMPLE as u64)
    }

    fn cheapest(&self, node: usize, members: impl Iterator<Item = usize>) -> Option<usize> {
        members.min_by_key(|member| self.nodes[node].cost(&self.nodes[*member]))
    }

    /// Two homes, and a server for a node behind a NAT if neither is one. Spec RNG-7.
    fn link_to_homes(&mut self, node: usize) {
        let handle = self.nodes[node].handle;
        let mut homes = self.around(handle, 2);
        homes.sort_by_key(|member| self.nodes[node].cost(&self.nodes[*member]));
        homes.truncate(2);
        let is_server = |member: &usize| self.nodes[*member].is_server;
        if node >= self.members && !homes.iter().any(is_server) {
            let servers = self.around(handle, KNOWN).into_iter().filter(is_server);
            homes.extend(self.cheapest(node, servers));
        }
        for home in homes {
            self.link(node, home);
        }
    }

    /// Spec RNG-11.
    fn add_long_links(&mut self, member: usize, random: &mut Random) {
        let own = &self.nodes[member];
        let (position, spacing) = (own.position, own.spacing());
        let count = own.long_links();
        // From half the ring down to a few members' distance.
        let halvings = f64::from((own.size / 8).max(2).ilog2());
        let first_side = random.bits() % 2;
        for slot in 0..count {
            let within = random.bits() as f64 / u64::MAX as f64;
            let depth = halvings * (slot as f64 + within) / count as f64;
            let distance = ((u64::MAX / 2) as f64 / depth.exp2()) as u64;
            let target = if slot % 2 == first_side {
                position.wrapping_add(distance)
            } else {
                position.wrapping_sub(distance)
            };
            let reach = (distance / 4).max(3 * spacing);
            let is_free = |other: &usize| {
                *other != member
                    && gap(self.nodes[*other].position, target) <= reach
                    && !self.are_linked(member, *other)
                    && self.neighbours[*other].len() < self.nodes[*other].limit()
            };
            let free = self.around(target, NAMED).into_iter().filter(is_free);
            if let Some(other) = self.cheapest(member, free) {
                self.link(member, other);
            }
        }
    }
}
