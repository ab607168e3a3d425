/*
 * traffic: plays clients and servers on tap devices, and counts the instructions that the kernel spends on their frames.
 *
 * The kernel forwards a frame within the write() that injects it. With QEMU's -icount shift=0, the time stamp counter
 * advances by one for each instruction. count.sh runs this program in such a guest, and holds the taps open.
 *
 *   traffic tap NAME                     makes standard input, which is /dev/net/tun, the tap NAME
 *   traffic baseline                     prints the instructions of a write() whose frame is dropped in the driver
 *   traffic relay                        carries frames between the director and its peer until it is killed
 *   traffic probe DR|NAT VIP RUN         opens a few connections, and prints the sync datagrams for each, rounded down
 *   traffic count DR|NAT VIP RUN BASE    prints the instructions of a request, a reply, a SYN and a short connection,
 *                                        with BASE subtracted for each frame, and the sync datagrams per connection
 *   traffic load DR|NAT VIP RUN RATE SECONDS    opens RATE short connections a second
 *
 * Each RUN, a small number, has its own clients. The exit status is 1 if a frame was lost or forwarded wrongly.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/if_tun.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

/* The file descriptors of the taps. The MAC address of a tap is 02:00:00:00:00 and this number. */
enum tap { FRONT = 5, BACK = 6, SYNC = 7, PEER = 8 };

#define SERVER_NETWORK 0x0a020000 /* 10.2.0.0/24 */
#define CLIENT_NETWORK 0xc6120000 /* 198.18.0.0/15 */
#define SERVICE_PORT 80

/* The connections of a batch take each step together, so that their packets are interleaved. */
#define BATCH 64
#define SHORT_CONNECTIONS 2048
#define OPEN_CONNECTIONS 256
#define ROUNDS 8
#define CLIENTS_PER_RUN (SHORT_CONNECTIONS + OPEN_CONNECTIONS)

enum side { CLIENT, SERVER };

struct segment {
	enum side from;
	int flags;
	int payload_bytes;
};

static const struct segment short_connection[] = {
	{ CLIENT, TH_SYN, 0 },
	{ SERVER, TH_SYN | TH_ACK, 0 },
	{ CLIENT, TH_ACK, 0 },
	{ CLIENT, TH_ACK | TH_PUSH, 80 },
	{ SERVER, TH_ACK, 0 },
	{ SERVER, TH_ACK | TH_PUSH, 80 },
	{ CLIENT, TH_ACK, 0 },
	{ CLIENT, TH_FIN | TH_ACK, 0 },
	{ SERVER, TH_FIN | TH_ACK, 0 },
	{ CLIENT, TH_ACK, 0 },
};
#define HANDSHAKE_STEPS 3
#define ALL_STEPS ((int)(sizeof(short_connection) / sizeof(short_connection[0])))

/* The options that Linux sends: MSS, SACK, timestamps and window scale in a SYN, and timestamps afterwards. */
static const uint8_t syn_options[] = { 2, 4, 5, 180, 4, 2, 8, 10, 0, 0, 0, 1, 0, 0, 0, 0, 1, 3, 3, 7 };
static const uint8_t later_options[] = { 1, 1, 8, 10, 0, 0, 0, 1, 0, 0, 0, 1 };

struct connection {
	uint32_t client;
	uint32_t server; /* 0 until the director has chosen one */
	uint32_t next_seq[2]; /* by enum side */
	uint16_t client_port;
};

/* The frame that is being sent or was last received. The padding aligns its IP header. */
static struct {
	uint16_t padding;
	struct ether_header eth;
	struct iphdr ip;
	struct tcphdr tcp;
	uint8_t rest[2000];
} frame;
#define FRAME_BYTES ((uint8_t *)&frame + sizeof(frame.padding))
#define MAX_FRAME_BYTES (sizeof(frame) - sizeof(frame.padding))

static uint32_t vip;
static bool is_nat;
static long baseline;
static long wrong_frames;
static long sync_datagrams;

static void require(bool succeeded, const char *what)
{
	if (!succeeded) {
		perror(what);
		exit(2);
	}
}

static uint16_t checksum(const void *data, int bytes, uint32_t sum)
{
	for (const uint16_t *word = data; bytes > 0; bytes -= 2)
		sum += *word++;
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return ~sum;
}

/* The addresses of the pseudo header directly precede the TCP header. */
static uint16_t tcp_checksum(void)
{
	int bytes = ntohs(frame.ip.tot_len) - sizeof(frame.ip);

	return checksum(&frame.ip.saddr, 8 + bytes, htons(IPPROTO_TCP) + htons(bytes));
}

/* Builds the connection's next segment in `frame`, and returns the length of the frame. */
static int build_frame(struct connection *conn, struct segment segment, enum tap tap)
{
	bool reply = segment.from == SERVER, syn = segment.flags & TH_SYN;
	int option_bytes = syn ? sizeof(syn_options) : sizeof(later_options);
	int ip_bytes = sizeof(frame.ip) + sizeof(frame.tcp) + option_bytes + segment.payload_bytes;

	frame.eth = (struct ether_header){ .ether_dhost = { 2, 0, 0, 0, 0, tap },
					   .ether_shost = { 2, 0, 0, 0, 1, 1 },
					   .ether_type = htons(ETHERTYPE_IP) };
	frame.ip = (struct iphdr){ .version = 4,
				   .ihl = 5,
				   .tot_len = htons(ip_bytes),
				   .frag_off = htons(IP_DF),
				   .ttl = 64,
				   .protocol = IPPROTO_TCP,
				   .saddr = htonl(reply ? conn->server : conn->client),
				   .daddr = htonl(reply ? conn->client : vip) };
	frame.ip.check = checksum(&frame.ip, sizeof(frame.ip), 0);
	frame.tcp = (struct tcphdr){ .th_sport = htons(reply ? SERVICE_PORT : conn->client_port),
				     .th_dport = htons(reply ? conn->client_port : SERVICE_PORT),
				     .th_seq = htonl(conn->next_seq[reply]),
				     .th_ack = segment.flags & TH_ACK ? htonl(conn->next_seq[!reply]) : 0,
				     .th_off = (sizeof(frame.tcp) + option_bytes) / 4,
				     .th_flags = segment.flags,
				     .th_win = htons(64000) };
	memcpy(frame.rest, syn ? syn_options : later_options, option_bytes);
	frame.tcp.th_sum = tcp_checksum();
	conn->next_seq[reply] += segment.payload_bytes + !!(segment.flags & (TH_SYN | TH_FIN));
	return sizeof(frame.eth) + ip_bytes;
}

/* Injects `frame`, and returns the instructions that the kernel has spent on it. */
static long counted_write(enum tap tap, int bytes)
{
	uint64_t start = __rdtsc();

	require(write(tap, FRAME_BYTES, bytes) == bytes, "write");
	return __rdtsc() - start - baseline;
}

static bool frame_has_protocol(int protocol)
{
	return frame.eth.ether_type == htons(ETHERTYPE_IP) && frame.ip.protocol == protocol;
}

/* Reads the next TCP segment that the director has sent to a tap. Returns false if there is none, or it is corrupt. */
static bool receive_segment(enum tap tap)
{
	while (read(tap, FRAME_BYTES, MAX_FRAME_BYTES) > 0)
		if (frame_has_protocol(IPPROTO_TCP))
			return !checksum(&frame.ip, sizeof(frame.ip), 0) && !tcp_checksum();
	return false;
}

/* Returns whether the received request goes to the connection's server, which the first request determines. */
static bool reaches_server(struct connection *conn)
{
	/* A server's MAC address ends with the same byte as its IP address. */
	uint32_t server = SERVER_NETWORK | frame.eth.ether_dhost[5];

	if (!conn->server)
		conn->server = server;
	return server == conn->server && ntohl(frame.ip.daddr) == (is_nat ? server : vip);
}

/* Sends a segment through the director, checks what comes out, and returns the instructions. */
static long forward(struct connection *conn, struct segment segment)
{
	enum tap tap = segment.from == SERVER ? BACK : FRONT;
	int bytes = build_frame(conn, segment, tap);
	long instructions;

	/* With direct routing, replies bypass the director. */
	if (segment.from == SERVER && !is_nat)
		return 0;
	instructions = counted_write(tap, bytes);
	if (segment.from == SERVER)
		wrong_frames += !receive_segment(FRONT) || ntohl(frame.ip.saddr) != vip;
	else
		wrong_frames += !receive_segment(BACK) || !reaches_server(conn);
	return instructions;
}

/* Moves all waiting frames from one tap to another, and returns how many of them were UDP datagrams. */
static long carry_frames(enum tap from, enum tap to)
{
	long datagrams = 0;
	int bytes;

	while ((bytes = read(from, FRAME_BYTES, MAX_FRAME_BYTES)) > 0) {
		datagrams += frame_has_protocol(IPPROTO_UDP);
		require(write(to, FRAME_BYTES, bytes) == bytes, "write");
	}
	return datagrams;
}

static void discard_frames(enum tap tap)
{
	while (read(tap, FRAME_BYTES, MAX_FRAME_BYTES) > 0)
		continue;
}

static void relay(void)
{
	struct pollfd ends[] = { { .fd = SYNC, .events = POLLIN }, { .fd = PEER, .events = POLLIN } };

	while (poll(ends, 2, -1) > 0) {
		carry_frames(SYNC, PEER);
		carry_frames(PEER, SYNC);
	}
}

/* Takes new connections through the first steps of a short connection, and adds up the instructions of each step. */
static void play(struct connection *conns, uint32_t first_client, int count, int steps, long *instructions)
{
	/* A director that was not ready for an earlier probe has left resets there. */
	discard_frames(FRONT);
	discard_frames(BACK);
	for (int i = 0; i < count; i++) {
		/* The multiplier is odd, so different numbers give different pairs of address and port. */
		uint32_t mixed = (first_client + i) * 2654435761u;

		conns[i] = (struct connection){ .client = CLIENT_NETWORK | mixed >> 15,
						.client_port = 32768 | mixed,
						.next_seq = { mixed, ~mixed } };
	}
	for (int batch = 0; batch < count; batch += BATCH) {
		for (int step = 0; step < steps; step++)
			for (int i = batch; i < batch + BATCH; i++)
				instructions[step] += forward(&conns[i], short_connection[step]);
		sync_datagrams += carry_frames(SYNC, PEER);
	}
}

/* Returns the average instructions of an empty segment from one side of the established connections. */
static long count_established(struct connection *conns, enum side from)
{
	long instructions = 0;

	for (int round = 0; round < ROUNDS; round++)
		for (int i = 0; i < OPEN_CONNECTIONS; i++)
			instructions += forward(&conns[i], (struct segment){ from, TH_ACK, 0 });
	return instructions / (ROUNDS * OPEN_CONNECTIONS);
}

static void count(uint32_t first_client)
{
	static struct connection open[OPEN_CONNECTIONS], closed[SHORT_CONNECTIONS];
	long steps[ALL_STEPS] = { 0 }, ignored[ALL_STEPS] = { 0 }, whole = 0, request, reply;

	play(open, first_client, OPEN_CONNECTIONS, HANDSHAKE_STEPS, ignored);
	sync_datagrams = 0;
	play(closed, first_client + OPEN_CONNECTIONS, SHORT_CONNECTIONS, ALL_STEPS, steps);
	for (int step = 0; step < ALL_STEPS; step++)
		whole += steps[step];
	/* sluice confirms a connection with its first packet after half a second. That packet is not counted. */
	usleep(600000);
	count_established(open, CLIENT);
	request = count_established(open, CLIENT);
	reply = count_established(open, SERVER);
	printf("%ld %ld %ld %ld %.2f\n", request, reply, steps[0] / SHORT_CONNECTIONS, whole / SHORT_CONNECTIONS,
	       (double)sync_datagrams / SHORT_CONNECTIONS);
}

static void probe(uint32_t first_client)
{
	struct connection conns[BATCH];
	long ignored[ALL_STEPS] = { 0 };

	play(conns, first_client, BATCH, ALL_STEPS, ignored);
	printf("%ld\n", sync_datagrams / BATCH);
}

static void load(uint32_t first_client, long rate, long seconds)
{
	struct connection conns[BATCH];
	long ignored[ALL_STEPS] = { 0 };
	struct timespec next;

	clock_gettime(CLOCK_MONOTONIC, &next);
	for (long opened = 0; opened < rate * seconds; opened += BATCH) {
		play(conns, first_client + opened, BATCH, ALL_STEPS, ignored);
		next.tv_nsec += 1000000000L * BATCH / rate;
		next.tv_sec += next.tv_nsec / 1000000000L;
		next.tv_nsec %= 1000000000L;
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &next, NULL);
	}
}

/* Fails unless the time stamp counter counts instructions, to within the few interrupts of a known loop. */
static void check_counter(void)
{
	long iterations = 500000, start = __rdtsc(), counted;

	asm volatile("1: dec %0; jnz 1b" : "+r"(iterations));
	counted = __rdtsc() - start;
	if (counted < 1000000 || counted > 1100000) {
		fprintf(stderr, "a loop of 1000000 instructions counts as %ld: QEMU needs -icount shift=0\n", counted);
		exit(2);
	}
}

/* Measures the system call and the copy. The XDP program that drops the frames is detached when this process ends. */
static void print_baseline(void)
{
	struct bpf_insn drop[] = { { .code = BPF_ALU64 | BPF_MOV | BPF_K, .imm = XDP_DROP },
				   { .code = BPF_JMP | BPF_EXIT } };
	static union bpf_attr load, link;
	struct connection conn = { 0 };
	long instructions = 0;

	check_counter();
	load.prog_type = BPF_PROG_TYPE_XDP;
	load.insn_cnt = 2;
	load.insns = (uintptr_t)drop;
	load.license = (uintptr_t) "";
	link.link_create.prog_fd = syscall(SYS_bpf, BPF_PROG_LOAD, &load, sizeof(load));
	link.link_create.target_ifindex = if_nametoindex("front");
	link.link_create.attach_type = BPF_XDP;
	require(syscall(SYS_bpf, BPF_LINK_CREATE, &link, sizeof(link)) >= 0, "bpf");
	for (int i = 0; i < SHORT_CONNECTIONS; i++)
		instructions += counted_write(FRONT, build_frame(&conn, (struct segment){ CLIENT, TH_ACK, 0 }, FRONT));
	printf("%ld\n", instructions / SHORT_CONNECTIONS);
}

static void make_tap(const char *name)
{
	struct ifreq tap = { .ifr_flags = IFF_TAP | IFF_NO_PI };

	snprintf(tap.ifr_name, sizeof(tap.ifr_name), "%s", name);
	require(!ioctl(STDIN_FILENO, TUNSETIFF, &tap) && !fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK), name);
}

/* Reads the words DR|NAT VIP RUN, and returns the number of the run's first client. */
static uint32_t read_service(char **words)
{
	is_nat = !strcmp(words[0], "NAT");
	vip = ntohl(inet_addr(words[1]));
	return atol(words[2]) * CLIENTS_PER_RUN;
}

int main(int argc, char **argv)
{
	if (argc == 3 && !strcmp(argv[1], "tap")) {
		make_tap(argv[2]);
	} else if (argc == 2 && !strcmp(argv[1], "baseline")) {
		print_baseline();
	} else if (argc == 2 && !strcmp(argv[1], "relay")) {
		relay();
	} else if (argc == 5 && !strcmp(argv[1], "probe")) {
		probe(read_service(argv + 2));
	} else if (argc == 6 && !strcmp(argv[1], "count")) {
		baseline = atol(argv[5]);
		count(read_service(argv + 2));
	} else if (argc == 7 && !strcmp(argv[1], "load")) {
		/* The factor leaves room for each run's clients. */
		load(read_service(argv + 2) * 256, atol(argv[5]), atol(argv[6]));
	} else {
		fputs("traffic: wrong arguments; traffic.c lists the commands\n", stderr);
		return 2;
	}
	return wrong_frames > 0;
}
