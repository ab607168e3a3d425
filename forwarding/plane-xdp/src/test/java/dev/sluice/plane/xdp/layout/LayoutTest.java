package dev.sluice.plane.xdp.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.connection.ConnectionRecord;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.plane.xdp.service.Policy;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Java's offsets are the C compiler's. */
class LayoutTest {

  private static Map<String, Long> expected() {
    Map<String, Long> e = new LinkedHashMap<>();
    put(e, "SLUICE_MAGIC", Layout.MAGIC);
    put(e, "SLUICE_LAYOUT", Layout.VERSION);
    put(e, "WAYS", Layout.WAYS);
    struct(
        e,
        "service_way",
        Layout.WAY_BYTES,
        Map.of(
            "key", Layout.WAY_KEY, "service", Layout.WAY_SERVICE, "full_nat", Layout.WAY_FULL_NAT));
    struct(e, "service_bucket", Layout.BUCKET_BYTES, Map.of("way", 0));
    struct(
        e,
        "ring",
        Layout.RING_BYTES,
        Map.of(
            "base", Layout.RING_BASE,
            "preamble", Layout.RING_PREAMBLE,
            "period", Layout.RING_PERIOD,
            "policy", Layout.RING_POLICY,
            "next", Layout.RING_NEXT));
    struct(
        e,
        "service",
        Layout.SERVICE_BYTES,
        Map.ofEntries(
            Map.entry("flags", Layout.SERVICE_FLAGS),
            Map.entry("active", Layout.SERVICE_ACTIVE),
            Map.entry("ring", Layout.SERVICE_RING),
            Map.entry("persistence", Layout.SERVICE_PERSISTENCE),
            Map.entry("client_mask", Layout.SERVICE_CLIENT_MASK),
            Map.entry("key", Layout.SERVICE_KEY),
            Map.entry("retired_connections", Layout.SERVICE_RETIRED_CONNECTIONS),
            Map.entry("retired_packets", Layout.SERVICE_RETIRED_PACKETS),
            Map.entry("retired_bytes", Layout.SERVICE_RETIRED_BYTES),
            Map.entry("top", Layout.SERVICE_TOP),
            Map.entry("epoch", Layout.SERVICE_EPOCH),
            Map.entry("begun", Layout.SERVICE_BEGUN),
            Map.entry("own_time", Layout.SERVICE_OWN_TIME),
            Map.entry("half_open", Layout.SERVICE_HALF_OPEN),
            Map.entry("guard", Layout.SERVICE_GUARD),
            Map.entry("hashed", Layout.SERVICE_HASHED),
            Map.entry("retired_out_packets", Layout.SERVICE_RETIRED_OUT_PACKETS),
            Map.entry("retired_out_bytes", Layout.SERVICE_RETIRED_OUT_BYTES),
            Map.entry("address", Layout.SERVICE_ADDRESS),
            Map.entry("family", Layout.SERVICE_FAMILY),
            Map.entry("protocol", Layout.SERVICE_PROTOCOL),
            Map.entry("port", Layout.SERVICE_PORT),
            Map.entry("client_prefix", Layout.SERVICE_CLIENT_PREFIX),
            Map.entry("mark", Layout.SERVICE_MARK)));
    put(e, "offsetof(struct service, unshared)", Layout.SERVICE_UNSHARED);
    put(e, "offsetof(struct service, ftp)", Layout.SERVICE_FTP);
    put(e, "USED_HOPS", Layout.USED_HOPS);
    put(e, "USED_HOP_STRIDE", Layout.USED_HOP_STRIDE);
    put(e, "RECIPIENTS", Layout.RECIPIENTS);
    put(e, "DEVICE_SENDER", Layout.DEVICE_SENDER);
    put(e, "KNOB_SYNCED", Layout.KNOB_SYNCED);
    put(e, "KNOB_RECORDS", Layout.KNOB_RECORDS);
    struct(
        e,
        "recipient",
        Layout.RECIPIENT_BYTES,
        Map.of(
            "key",
            Layout.RECIPIENT_KEY,
            "channel",
            Layout.RECIPIENT_CHANNEL,
            "clock",
            Layout.RECIPIENT_CLOCK,
            "address",
            Layout.RECIPIENT_ADDRESS,
            "source",
            Layout.RECIPIENT_SOURCE,
            "ifindex",
            Layout.RECIPIENT_IFINDEX,
            "port",
            Layout.RECIPIENT_PORT,
            "family",
            Layout.RECIPIENT_FAMILY));
    struct(
        e,
        "recording",
        Layout.RECORDING_BYTES,
        Map.of(
            "entered_at",
            Layout.RECORDING_ENTERED_AT,
            "ended_at",
            Layout.RECORDING_ENDED_AT,
            "recipients",
            Layout.RECORDING_RECIPIENTS,
            "cookie_keys",
            Layout.RECORDING_COOKIE_KEYS,
            "cookie_clock",
            Layout.RECORDING_COOKIE_CLOCK,
            "cookie_key",
            Layout.RECORDING_COOKIE_KEY,
            "recipient",
            Layout.RECORDING_RECIPIENT));
    put(e, "PREFIX_WORDS", Layout.PREFIX_WORDS);
    struct(
        e,
        "default_route",
        Layout.DEFAULT_ROUTE_BYTES,
        Map.of(
            "renewed", Layout.DEFAULT_ROUTE_RENEWED,
            "longest", Layout.DEFAULT_ROUTE_LONGEST,
            "stand_in", Layout.DEFAULT_ROUTE_STAND_IN,
            "wide", Layout.DEFAULT_ROUTE_WIDE,
            "narrow", Layout.DEFAULT_ROUTE_NARROW));
    struct(e, "due_records", Layout.DUE_RECORDS_BYTES, Map.of());
    struct(e, "sighting_set", Layout.SIGHTING_SET_BYTES, Map.of());
    struct(e, "record", ConnectionRecord.BYTES, Map.of());
    put(e, "FAMILY_IPV4", Layout.FAMILY_IPV4);
    put(e, "FAMILY_IPV6", Layout.FAMILY_IPV6);
    put(e, "WAY_IPV6", Layout.WAY_IPV6);
    struct(e, "address", Layout.ADDRESS_BYTES, Map.of("word", 0));
    struct(e, "client_set", Layout.SET_BYTES, Map.of("way", 0));
    put(e, "METHOD_DR", Layout.METHOD_DR);
    put(e, "METHOD_NAT", Layout.METHOD_NAT);
    put(e, "METHOD_TUN", Layout.METHOD_TUN);
    put(e, "HOP_MTU_SHIFT", Layout.HOP_MTU_SHIFT);
    put(e, "KNOB_NO_PMTU_DISC", Layout.KNOB_NO_PMTU_DISC);
    put(e, "KNOB_MIGRATING", Layout.KNOB_MIGRATING);
    put(e, "KNOB_AWAITING", Layout.KNOB_AWAITING);
    put(e, "TUNNEL_IPIP", Layout.TUNNEL_IPIP);
    put(e, "TUNNEL_GUE", Layout.TUNNEL_GUE);
    put(e, "TUNNEL_GRE", Layout.TUNNEL_GRE);
    put(e, "TUNNEL_CHECKSUM", Layout.TUNNEL_CHECKSUM);
    put(e, "TUNNEL_REMOTE_CHECKSUM", Layout.TUNNEL_REMOTE_CHECKSUM);
    struct(
        e,
        "tunnel",
        Layout.TUNNEL_BYTES,
        Map.of(
            "source", Layout.TUNNEL_SOURCE,
            "address", Layout.TUNNEL_ADDRESS,
            "port", Layout.TUNNEL_PORT,
            "kind", Layout.TUNNEL_KIND,
            "flags", Layout.TUNNEL_FLAGS,
            "ipv6", Layout.TUNNEL_IPV6));
    struct(
        e,
        "source",
        Layout.SOURCE_BYTES,
        Map.of(
            "next", Layout.SOURCE_NEXT,
            "range", Layout.SOURCE_RANGE,
            "tells", Layout.SOURCE_TELLS,
            "room", Layout.SOURCE_ROOM,
            "unstamped", Layout.SOURCE_UNSTAMPED));
    put(e, "LOCALS", Layout.LOCALS);
    put(e, "TRUSTED_LISTS", Layout.TRUSTED_LISTS);
    struct(e, "given_set", Layout.GIVEN_SET_BYTES, Map.of("way", 0));
    struct(
        e,
        "given_port",
        Layout.GIVEN_PORT_BYTES,
        Map.of("port", Layout.GIVEN_PORT_PORT, "local", Layout.GIVEN_PORT_LOCAL));
    struct(
        e,
        "local_port",
        Layout.LOCAL_PORT_BYTES,
        Map.of(
            "key", Layout.LOCAL_PORT_KEY,
            "port", Layout.LOCAL_PORT_PORT,
            "local", Layout.LOCAL_PORT_LOCAL,
            "sequence", Layout.LOCAL_PORT_SEQUENCE,
            "stamp", Layout.LOCAL_PORT_STAMP,
            "answer", Layout.LOCAL_PORT_ANSWER,
            "ends", Layout.LOCAL_PORT_NEXT_SEQUENCE,
            "last_stamp", Layout.LOCAL_PORT_NEXT_STAMP,
            "server_port", Layout.LOCAL_PORT_SERVER_PORT,
            "protocol", Layout.LOCAL_PORT_PROTOCOL));
    put(e, "offsetof(struct local_port, first)", Layout.LOCAL_PORT_FIRST);
    // A bit field has no offset of its own.
    put(e, "offsetof(struct local_port, protocol) + 1", Layout.LOCAL_PORT_HEADER);
    put(e, "sizeof(struct proxied_port)", Layout.PROXIED_PORT_BYTES);
    put(e, "offsetof(struct proxied_port, answer_stamp)", Layout.PROXIED_PORT_ANSWER_STAMP);
    put(e, "offsetof(struct proxied_port, state)", Layout.PROXIED_PORT_STATE);
    put(e, "offsetof(struct proxied_port, since)", Layout.PROXIED_PORT_SINCE);
    put(e, "offsetof(struct config, several)", Layout.CONFIG_SEVERAL);
    put(e, "offsetof(struct config, ports_crowded)", Layout.CONFIG_PORTS_CROWDED);
    put(e, "offsetof(struct config, awaiting_from)", Layout.CONFIG_AWAITING_FROM);
    put(e, "offsetof(struct config, quiet)", Layout.CONFIG_QUIET);
    put(e, "offsetof(struct config, evicted_at)", Layout.CONFIG_EVICTED_AT);
    put(e, "BLOCK_WAYS", Layout.BLOCK_WAYS);
    put(e, "BLOCK_WORDS", Layout.BLOCK_WORDS);
    struct(
        e,
        "way_flags",
        Layout.WAY_FLAGS_BYTES,
        Map.of("changed", Layout.WAY_FLAGS_CHANGED, "copied", Layout.WAY_FLAGS_COPIED));
    put(e, "GIVEN_PROXIED", Layout.GIVEN_PROXIED);
    put(e, "SERVICE_PROXIED", Layout.SERVICE_PROXIED);
    put(e, "TOLD_ALL", Layout.TOLD_ALL);
    put(e, "PROXY_WAITING", Layout.PROXY_WAITING);
    put(e, "SERVICE_CALM", Layout.SERVICE_CALM);
    put(e, "SERVICE_MAY_RECOVER", Layout.SERVICE_MAY_RECOVER);
    put(e, "SERVICE_PROBES_IDLE", Layout.SERVICE_PROBES_IDLE);
    put(e, "TELLS_SOURCE", Layout.TELLS_SOURCE);
    put(e, "REAL_FULL", Layout.REAL_FULL);
    put(e, "FEATURE_FULL", Layout.FEATURE_FULL);
    put(e, "POLICY_RR", Policy.RR);
    put(e, "POLICY_REPEATS", Policy.REPEATS);
    put(e, "POLICY_WRR", Policy.WRR);
    put(e, "POLICY_LC", Policy.LC);
    put(e, "POLICY_WLC", Policy.WLC);
    put(e, "POLICY_SED", Policy.SED);
    put(e, "POLICY_NQ", Policy.NQ);
    put(e, "POLICY_FO", Policy.FO);
    put(e, "POLICY_OVF", Policy.OVF);
    put(e, "POLICY_TWOS", Policy.TWOS);
    put(e, "POLICY_SH", Policy.SH);
    put(e, "POLICY_DH", Policy.DH);
    put(e, "POLICY_MH", Policy.MH);
    put(e, "POLICY_LBLC", Policy.LBLC);
    put(e, "POLICY_LBLCR", Policy.LBLCR);
    put(e, "POLICY_FALLBACK", Policy.FALLBACK);
    put(e, "POLICY_PORT", Policy.PORT);
    put(e, "POLICY_ALL_LOAD", Policy.ALL_LOAD);
    put(e, "SERVICE_USED", Layout.SERVICE_USED);
    put(e, "SERVICE_REMOVED", Layout.SERVICE_REMOVED);
    put(e, "SERVICE_ONE_PACKET", Layout.SERVICE_ONE_PACKET);
    put(e, "SERVICE_LOST_DROP", Layout.SERVICE_LOST_DROP);
    put(e, "SERVICE_LOST_RESET", Layout.SERVICE_LOST_RESET);
    put(e, "SERVICE_LOST_RESCHEDULE", Layout.SERVICE_LOST_RESCHEDULE);
    put(e, "SERVICE_LISTED", Layout.SERVICE_LISTED);
    put(e, "SERVICE_STRANGERS", Layout.SERVICE_STRANGERS);
    put(e, "SERVICE_OWN_TIMES", Layout.SERVICE_OWN_TIMES);
    put(e, "SERVICE_SIP", Layout.SERVICE_SIP);
    put(e, "FEATURE_CALLS", Layout.FEATURE_CALLS);
    put(e, "CALL_BYTES", Layout.CALL_ID_MOST);
    put(e, "TRACE_RECORDS", Layout.TRACE_RECORDS);
    struct(
        e,
        "trace_filter",
        Layout.TRACE_FILTER_BYTES,
        Map.of(
            "address",
            Layout.TRACE_FILTER_ADDRESS,
            "mask",
            Layout.TRACE_FILTER_MASK,
            "seen",
            Layout.TRACE_FILTER_SEEN,
            "port",
            Layout.TRACE_FILTER_PORT,
            "family",
            Layout.TRACE_FILTER_FAMILY,
            "frames",
            Layout.TRACE_FILTER_FRAMES));
    put(e, "TRACE_FRAME", Layout.TRACE_FRAME);
    struct(e, "trace_draft", Layout.TRACE_DRAFT_BYTES, Map.of("record", 0));
    struct(
        e,
        "trace_record",
        Layout.TRACE_RECORD_BYTES,
        Map.ofEntries(
            Map.entry("source", Layout.TRACE_RECORD_SOURCE),
            Map.entry("destination", Layout.TRACE_RECORD_DESTINATION),
            Map.entry("number", Layout.TRACE_RECORD_NUMBER),
            Map.entry("service", Layout.TRACE_RECORD_SERVICE),
            Map.entry("real", Layout.TRACE_RECORD_REAL),
            Map.entry("ifindex", Layout.TRACE_RECORD_IFINDEX),
            Map.entry("bytes", Layout.TRACE_RECORD_LENGTH),
            Map.entry("source_port", Layout.TRACE_RECORD_SOURCE_PORT),
            Map.entry("destination_port", Layout.TRACE_RECORD_DESTINATION_PORT),
            Map.entry("protocol", Layout.TRACE_RECORD_PROTOCOL),
            Map.entry("verdict", Layout.TRACE_RECORD_VERDICT),
            Map.entry("family", Layout.TRACE_RECORD_FAMILY),
            Map.entry("nanos", Layout.TRACE_RECORD_NANOS),
            Map.entry("frame_bytes", Layout.TRACE_RECORD_FRAME_BYTES),
            Map.entry("captured", Layout.TRACE_RECORD_CAPTURED),
            Map.entry("frame", Layout.TRACE_RECORD_FRAME)));
    struct(
        e,
        "call",
        Layout.CALL_BYTES,
        Map.of("client", Layout.CALL_CLIENT, "bytes", Layout.CALL_ID_BYTES, "id", Layout.CALL_ID));
    put(e, "KNOB_SLOPPY_SCTP", Layout.KNOB_SLOPPY_SCTP);
    put(e, "KNOB_CACHE_BYPASS", Layout.KNOB_CACHE_BYPASS);
    put(e, "KNOB_NAT_ICMP_SEND", Layout.KNOB_NAT_ICMP_SEND);
    put(e, "KNOB_SCHEDULE_ICMP", Layout.KNOB_SCHEDULE_ICMP);
    put(e, "RULES", Layout.RULES);
    put(e, "FEATURE_RULES", Layout.FEATURE_RULES);
    put(e, "FEATURE_FTP", Layout.FEATURE_FTP);
    put(e, "FEATURE_PORTS", Layout.FEATURE_PORTS);
    put(e, "FEATURE_TIMES", Layout.FEATURE_TIMES);
    put(e, "FEATURE_TRACE", Layout.FEATURE_TRACE);
    struct(
        e,
        "rule",
        Layout.RULE_BYTES,
        Map.of(
            "service", Layout.RULE_SERVICE,
            "ifindex", Layout.RULE_IFINDEX,
            "source", Layout.RULE_SOURCE,
            "source_mask", Layout.RULE_SOURCE_MASK,
            "destination", Layout.RULE_DESTINATION,
            "destination_mask", Layout.RULE_DESTINATION_MASK,
            "source_ports", Layout.RULE_SOURCE_PORTS,
            "destination_ports", Layout.RULE_DESTINATION_PORTS,
            "protocol", Layout.RULE_PROTOCOL,
            "family", Layout.RULE_FAMILY));
    struct(e, "place_key", Layout.PLACE_KEY_BYTES, Map.of());
    struct(e, "place", Layout.PLACE_BYTES, Map.of());
    struct(
        e,
        "access_key",
        Layout.ACCESS_KEY_BYTES,
        Map.of(
            "bits", Layout.ACCESS_KEY_BITS,
            "service", Layout.ACCESS_KEY_SERVICE,
            "address", Layout.ACCESS_KEY_ADDRESS));
    struct(
        e,
        "hop",
        Layout.HOP_BYTES,
        Map.of(
            "dst", Layout.HOP_DST,
            "src", Layout.HOP_SRC,
            "ifindex", Layout.HOP_IFINDEX,
            "flags", Layout.HOP_FLAGS));
    struct(
        e,
        "plain_hop",
        Layout.PLAIN_HOP_BYTES,
        Map.of(
            "dst", Layout.HOP_DST,
            "src", Layout.HOP_SRC,
            "ifindex", Layout.HOP_IFINDEX,
            "mtu", Layout.PLAIN_MTU));
    put(e, "HOP_RESOLVED", Layout.HOP_RESOLVED);
    put(e, "HOP_LOCAL", Layout.HOP_LOCAL);
    put(e, "HOP_GATEWAY6", Layout.HOP_GATEWAY6);
    put(e, "HOP_BY_TC", Layout.HOP_BY_TC);
    struct(
        e,
        "real",
        Layout.REAL_BYTES,
        Map.ofEntries(
            Map.entry("port", Layout.REAL_PORT),
            Map.entry("method", Layout.REAL_METHOD),
            Map.entry("flags", Layout.REAL_FLAGS),
            Map.entry("service", Layout.REAL_SERVICE),
            Map.entry("weight", Layout.REAL_WEIGHT),
            Map.entry("family", Layout.REAL_FAMILY),
            Map.entry("plain", Layout.REAL_PLAIN),
            Map.entry("hop", Layout.REAL_HOPS),
            Map.entry("address", Layout.REAL_ADDRESS),
            Map.entry("gateway", Layout.REAL_GATEWAYS)));
    struct(e, "own", Layout.OWN_BYTES, Map.of("held", Layout.OWN_HELD));
    struct(e, "busy_mark", Layout.BUSY_MARK_BYTES, Map.of());
    struct(e, "lock", Layout.LOCK_BYTES, Map.of());
    put(e, "OWN_SHIFT", Layout.OWN_SHIFT);
    put(e, "OWN_INACTIVE_SHIFT", Layout.OWN_INACTIVE_SHIFT);
    put(e, "OWN_COUNTER_BITS", Layout.OWN_COUNTER_BITS);
    put(e, "OWN_HALF_OPEN", Layout.OWN_HALF_OPEN);
    put(e, "OWN_COUNTERS", Layout.OWN_COUNTERS);
    put(e, "OWN_TURNS", Layout.OWN_TURNS);
    put(e, "OWN_SLOTS", Layout.OWN_SLOTS);
    put(e, "REAL_USED", Layout.REAL_USED);
    put(e, "REAL_REMOVED", Layout.REAL_REMOVED);
    put(e, "REAL_HOP", Layout.REAL_HOP);
    put(e, "REAL_BY_ROUTE", Layout.REAL_BY_ROUTE);
    put(e, "REAL_LOST", Layout.REAL_LOST);
    put(e, "REAL_DRAINED", Layout.REAL_DRAINED);
    put(e, "REAL_ENDED", Layout.REAL_ENDED);
    put(e, "SERVICE_BY_ROUTE", Layout.SERVICE_BY_ROUTE);
    struct(
        e,
        "load",
        Layout.LOAD_BYTES,
        Map.of(
            "active", Layout.LOAD_ACTIVE,
            "inactive", Layout.LOAD_INACTIVE,
            "upper", Layout.LOAD_UPPER,
            "lower", Layout.LOAD_LOWER,
            "overloaded", Layout.LOAD_OVERLOADED,
            "same", Layout.LOAD_SAME));
    struct(
        e,
        "traffic",
        Layout.TRAFFIC_BYTES,
        Map.of(
            "connections",
            Layout.TRAFFIC_CONNECTIONS,
            "packets",
            Layout.TRAFFIC_PACKETS,
            "fast_packets",
            Layout.TRAFFIC_FAST_PACKETS,
            "bytes",
            Layout.TRAFFIC_BYTES_IN,
            "out_packets",
            Layout.TRAFFIC_OUT_PACKETS,
            "out_bytes",
            Layout.TRAFFIC_OUT_BYTES));
    struct(e, "pool_line", Layout.POOL_LINE_BYTES, Map.of("pick", 0));
    put(e, "POOL_LINE", Layout.POOL_LINE);
    struct(
        e,
        "conn",
        Layout.CONN_BYTES,
        Map.of("key", Layout.CONN_KEY, "meta", Layout.CONN_META, "seen", Layout.CONN_SEEN));
    struct(e, "conn_set", Layout.SET_BYTES, Map.of("way", 0));
    put(e, "sizeof(struct datagram)", Layout.DATAGRAM_BYTES);
    put(e, "sizeof(struct trail)", Layout.TRAIL_BYTES);
    put(e, "sizeof(struct nat_client)", Layout.NAT_CLIENT_BYTES);
    put(e, "offsetof(struct nat_client, real)", Layout.NAT_CLIENT_REAL);
    put(e, "offsetof(struct trail, real)", Layout.TRAIL_REAL);
    put(e, "offsetof(struct trail, service)", Layout.TRAIL_SERVICE);
    put(e, "sizeof(struct virtual_endpoint)", Layout.VIRTUAL_ENDPOINT_BYTES);
    put(e, "KEY_LOCK", Layout.KEY_LOCK);
    put(e, "SERVICE_SHIFT", Layout.SERVICE_SHIFT);
    put(e, "MAX_SERVICES", Layout.MAX_SERVICES);
    put(e, "REAL_MASK", Layout.REAL_MASK);
    put(e, "STATE_SHIFT", Layout.STATE_SHIFT);
    put(e, "STATE_MASK", Layout.STATE_MASK);
    put(e, "GENERATION_SHIFT", Layout.GENERATION_SHIFT);
    struct(
        e,
        "device",
        Layout.DEVICE_BYTES,
        Map.of(
            "ifindex",
            Layout.DEVICE_IFINDEX,
            "flags",
            Layout.DEVICE_FLAGS,
            "mac",
            Layout.DEVICE_MAC,
            "needs_stages",
            Layout.DEVICE_NEEDS_STAGES,
            "xdp_missed",
            Layout.DEVICE_XDP_MISSED));
    put(e, "DEVICE_XDP", Layout.DEVICE_XDP);
    put(e, "DEVICE_VLAN0", Layout.DEVICE_VLAN0);
    put(e, "DEVICES", Layout.DEVICES);
    put(e, "DEVICE_TX", Layout.DEVICE_TX);
    put(e, "DEVICE_XMIT", Layout.DEVICE_XMIT);
    struct(
        e,
        "config",
        Layout.CONFIG_BYTES,
        Map.of(
            "magic",
            Layout.CONFIG_MAGIC,
            "layout",
            Layout.CONFIG_LAYOUT,
            "seed",
            Layout.CONFIG_SEED,
            "timeout",
            Layout.CONFIG_TIMEOUT,
            "settle",
            Layout.CONFIG_SETTLE,
            "nat",
            Layout.CONFIG_NAT,
            "knobs",
            Layout.CONFIG_KNOBS,
            "conn_reuse_mode",
            Layout.CONFIG_CONN_REUSE_MODE,
            "clock",
            Layout.CONFIG_CLOCK));
    struct(
        e,
        "config",
        Layout.CONFIG_BYTES,
        Map.of(
            "features", Layout.CONFIG_FEATURES,
            "rules", Layout.CONFIG_RULES,
            "lblc_expiration", Layout.CONFIG_LBLC_EXPIRATION,
            "lblcr_expiration", Layout.CONFIG_LBLCR_EXPIRATION,
            "drop_rate", Layout.CONFIG_DROP_RATE,
            "drop_counter", Layout.CONFIG_DROP_COUNTER));
    struct(
        e,
        "config",
        Layout.CONFIG_BYTES,
        Map.of(
            "factor", Layout.CONFIG_FACTORS,
            "sets_in_use", Layout.CONFIG_SETS_IN_USE,
            "common", Layout.CONFIG_COMMON,
            "filter", Layout.CONFIG_FILTER,
            "filter_bytes", Layout.CONFIG_FILTER_BYTES,
            "spilled", Layout.CONFIG_SPILLED,
            "key_collisions", Layout.CONFIG_KEY_COLLISIONS,
            "full_at", Layout.CONFIG_FULL_AT));
    struct(e, "real", Layout.REAL_BYTES, Map.of("paused", Layout.REAL_PAUSED));
    struct(
        e, "trace_record", Layout.TRACE_RECORD_BYTES, Map.of("moved", Layout.TRACE_RECORD_MOVED));
    struct(
        e,
        "streak",
        Layout.STREAK_BYTES,
        Map.of(
            "moved",
            Layout.STREAK_MOVED,
            "pending",
            Layout.STREAK_PENDING,
            "abandoned",
            Layout.STREAK_ABANDONED,
            "refused",
            Layout.STREAK_REFUSED));
    struct(e, "handshake", Layout.HANDSHAKE_BYTES, Map.of());
    struct(e, "replay", Layout.REPLAY_BYTES, Map.of());
    put(e, "HANDSHAKES", Layout.HANDSHAKES);
    put(e, "SIGNAL_REFUSED_PROXY", Layout.SIGNAL_REFUSED_PROXY);
    put(e, "SIGNAL_REFUSED_DATAGRAM", Layout.SIGNAL_REFUSED_DATAGRAM);
    put(e, "SERVICE_REDISPATCH", Layout.SERVICE_REDISPATCH);
    put(e, "FEATURE_REDISPATCH", Layout.FEATURE_REDISPATCH);
    for (ConnectionState state : ConnectionState.values()) {
      put(e, "ST_" + state.name(), state.number());
    }
    for (Verdict v : Verdict.values()) {
      put(e, "VERDICT_" + v.name(), v.number());
    }
    for (Event v : Event.values()) {
      put(e, "EVENT_" + v.name(), v.number());
    }
    return e;
  }

  private static void put(Map<String, Long> all, String expression, long value) {
    all.put(expression, value);
  }

  private static void struct(
      Map<String, Long> all, String name, int bytes, Map<String, Integer> fields) {
    put(all, "sizeof(struct " + name + ")", bytes);
    fields.forEach((f, at) -> put(all, "offsetof(struct " + name + ", " + f + ")", at));
  }

  private static Optional<Path> compiler() {
    return Stream.of("cc", "clang", "gcc")
        .flatMap(name ->
            Stream.of(System.getenv("PATH").split(":", -1)).map(d -> Path.of(d).resolve(name)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  @Test
  void offsetsAreTheCompilers(@TempDir Path folder) throws IOException, InterruptedException {
    Optional<Path> compiler = compiler();
    Assumptions.assumeTrue(compiler.isPresent(), "needs a C compiler");
    Path include = Path.of("src/main/bpf/include").toAbsolutePath();
    StringBuilder source = new StringBuilder("#include <stdio.h>\n#include <stddef.h>\n");
    source.append("#include \"").append(include.resolve("types.h")).append("\"\n");
    source.append("#include \"").append(include.resolve("verdict.h")).append("\"\n");
    source.append("int main(void) {\n");
    Map<String, Long> expected = expected();
    for (String expression : expected.keySet()) {
      source
          .append("printf(\"%lld\\t")
          .append(expression)
          .append("\\n\", (long long)(")
          .append(expression)
          .append("));\n");
    }
    source.append("return 0;\n}\n");
    Path file = Files.writeString(folder.resolve("layout.c"), source);
    Path program = folder.resolve("layout");
    String built =
        run(List.of(compiler.get().toString(), "-o", program.toString(), file.toString()));
    assertThat(built).isEmpty();
    Map<String, Long> actual = new LinkedHashMap<>();
    run(List.of(program.toString()))
        .lines()
        .map(l -> l.split("\t", 2))
        .forEach(f -> actual.put(f[1], Long.parseLong(f[0])));
    assertThat(actual).containsExactlyEntriesOf(expected);
  }

  private static String run(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (InputStream out = process.getInputStream()) {
      String text = new String(out.readAllBytes(), StandardCharsets.UTF_8);
      return process.waitFor() == 0 ? text : text + "exit " + process.exitValue();
    }
  }
}
