package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfObject;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.BpfSpec;
import dev.sluice.plane.xdp.PacketSenderLayout.FrameTuple;
import dev.sluice.plane.xdp.PacketSenderLayout.Plan;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.BpfObjects;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends packets of many clients through a program, by the kernel's test-run: each packet is written
 * again, with its own client, before the program sees it. Also loads the reference programs, which
 * share the plane's tables. The layout of the plan is that of {@code bench/plan.h}.
 */
public final class PacketSender implements AutoCloseable {
  private static final int FRAME_AT_MOST = PacketSenderLayout.FRAME_WORDS * Long.BYTES;
  private static final int ETHERNET_BYTES = 14;

  private final BpfObject object;
  private final BpfProgram sender;
  private final BpfMap candidate;
  private final MemorySegment plan;
  private final Arena arena = Arena.ofShared();
  private final MemorySegment slot = arena.allocate(8, 8);
  private final MemorySegment room = arena.allocate(FRAME_AT_MOST, 8);
  private MemorySegment frame = MemorySegment.NULL;
  private int returned;

  private PacketSender(BpfObject object) {
    this.object = object;
    sender = object.program("sender");
    candidate = object.map("candidate");
    plan = object.map(".data.plan").mmap();
    plan.set(JAVA_INT, Plan.RANDOM, 0x12d687);
    plan.set(JAVA_INT, Plan.DEVICE, 1);
  }

  /** The hook of the programs. */
  public enum Hook {
    XDP("reference"),
    TC("reference_tc");

    private final String object;

    Hook(String object) {
      this.object = object;
    }
  }

  /** Opens a sender without the references, which the verifier takes longer for. */
  public static PacketSender open(XdpPlane plane, Hook hook) {
    BpfSpec spec = spec(hook).withMaxEntries("lru", 1).withMaxEntries("lru6", 1);
    return new PacketSender(plane.maps().share(spec).withPrograms(List.of("sender")).load());
  }

  /**
   * Opens a sender whose references share this plane's tables.
   *
   * @param connections room in the reference's table of connections of IPv4
   * @param connections6 room in the reference's table of connections of IPv6
   */
  public static PacketSender open(XdpPlane plane, Hook hook, int connections, int connections6) {
    BpfSpec spec =
        spec(hook).withMaxEntries("lru", connections).withMaxEntries("lru6", connections6);
    return new PacketSender(plane.maps().share(spec).load());
  }

  /** Opens a sender for XDP that can {@link #record} the requests of so many clients. */
  public static PacketSender recording(XdpPlane plane, int clients) {
    BpfSpec spec =
        spec(Hook.XDP)
            .withMaxEntries("lru", 1)
            .withMaxEntries("lru6", 1)
            .withMaxEntries("recorded", clients);
    return new PacketSender(plane.maps().share(spec).load());
  }

  private static BpfSpec spec(Hook hook) {
    return BpfObjects.spec(hook.object).withConstant("test_clock", 0);
  }

  /**
   * Opens a sender without a plane, for {@code r1_swap} and {@code sink}, which can be attached to
   * devices.
   */
  public static PacketSender alone(Hook hook) {
    return new PacketSender(PlaneMaps.masks(spec(hook), Map.of()).load());
  }

  /** The device that {@code r1_swap} sends to. */
  public void device(int ifindex) {
    plan.set(JAVA_INT, Plan.DEVICE, ifindex);
  }

  /**
   * For {@code again}: packets that come to it start again with this frame's header; null: they
   * end.
   */
  public void circling(byte @Nullable [] header) {
    if (header != null) {
      MemorySegment.copy(header, 0, plan, JAVA_BYTE, Plan.FRAME, ETHERNET_BYTES);
    }
    plan.set(JAVA_INT, Plan.MASK, header == null ? 0 : 1);
  }

  /** How many packets {@code again} has seen, in 32 bits. */
  public int turns() {
    return plan.get(JAVA_INT, Plan.NEXT);
  }

  /** A program of the references': {@code r0_nothing}, {@code r1_swap}, {@code r2_lru}. */
  public BpfProgram reference(String name) {
    return object.program(name);
  }

  /**
   * From now on sends requests to the frame's virtual address, from the frame's client and those
   * after it.
   *
   * @param bytes Ethernet, IP and TCP or UDP; a multiple of 8, from 64 (IPv6: 80) to 96
   */
  public void requests(byte[] bytes) {
    write(bytes, Traffic.REQUESTS);
  }

  /**
   * From now on sends requests to a program that puts a header in front, which is taken off again.
   */
  public void wrapped(byte[] bytes) {
    write(bytes, Traffic.TUNNELED_REQUESTS);
  }

  /** From now on sends requests to a program at XDP that answers them itself. */
  public void answered(byte[] bytes) {
    write(bytes, Traffic.REQUESTS);
    plan.set(JAVA_INT, Plan.TUNNEL, PacketSenderLayout.PLAN_REPLACED);
  }

  /** From now on sends a server's answers to the frame's destination and those after it. */
  public void answers(byte[] bytes) {
    write(bytes, Traffic.REPLIES);
  }

  /** Sends requests of IPv4, and records how each client's leaves for its server. */
  public void record(BpfProgram to, int packets) {
    plan.set(JAVA_INT, Plan.REPLIES, PacketSenderLayout.PLAN_RECORDS);
    double _ = send(to, 2 * packets); // every other turn records
    plan.set(JAVA_INT, Plan.REPLIES, 0);
  }

  /** The sequence number with which this client's recorded request left. */
  public int recordedSequence(int client) {
    return Integer.reverseBytes(
        object
            .map("recorded")
            .mmap()
            .get(JAVA_INT, (long) client * FrameTuple.SIZE + FrameTuple.SEQUENCE));
  }

  /**
   * From now on sends the servers' replies to the recorded requests. The frame's acknowledgement
   * counts from their sequence numbers.
   */
  public void replies(byte[] bytes) {
    write(bytes, Traffic.REPLIES);
    plan.set(JAVA_INT, Plan.REPLIES, PacketSenderLayout.PLAN_REPLIES);
  }

  /** While stopped, a run sends nothing, and so ends soon. Any thread may call it. */
  public void stopped(boolean stopped) {
    SharedMemory.putInt(plan, Plan.STOPPED, stopped ? 1 : 0);
  }

  /**
   * Sends the rest of a run to another program. Another thread may call it once the run has begun.
   */
  public void switchTo(BpfProgram to) {
    slot.set(JAVA_INT, 0, to.fd());
    candidate.update(0, slot);
  }

  /** The packets of all runs so far. Any thread may ask. */
  public long sent() {
    return SharedMemory.getLong(plan, Plan.SENT);
  }

  /** What the program returned for the last packet of {@link #send} or {@link #sendOne}. */
  public int returned() {
    return returned;
  }

  /** The kind of packets that the sender generates. */
  private enum Traffic {
    REQUESTS,
    TUNNELED_REQUESTS,
    REPLIES
  }

  private void write(byte[] bytes, Traffic traffic) {
    boolean answers = traffic == Traffic.REPLIES;
    boolean tunnel = traffic == Traffic.TUNNELED_REQUESTS;
    boolean ipv6 = bytes[12] == (byte) 0x86;
    MemorySegment.copy(bytes, 0, room, JAVA_BYTE, 0, bytes.length);
    frame = room.asSlice(0, bytes.length);
    MemorySegment.copy(frame, 0, plan, Plan.FRAME, bytes.length);
    int source =
        word(bytes, ipv6 ? PacketSenderLayout.SOURCE6_OFFSET : PacketSenderLayout.SOURCE4_OFFSET);
    int destination =
        word(
            bytes,
            ipv6 ? PacketSenderLayout.DESTINATION6_OFFSET : PacketSenderLayout.DESTINATION4_OFFSET);
    plan.set(JAVA_INT, Plan.BYTES, bytes.length);
    plan.set(JAVA_INT, Plan.IPV6, ipv6 ? 1 : 0);
    plan.set(JAVA_INT, Plan.REPLIES, answers ? 1 : 0);
    plan.set(JAVA_INT, Plan.TUNNEL, tunnel ? 1 : 0);
    plan.set(JAVA_INT, Plan.CLIENT, answers ? destination : source);
    plan.set(JAVA_INT, Plan.SERVICE, destination);
  }

  private static int word(byte[] bytes, int at) {
    int word = 0;
    for (int i = 0; i < 4; i++) {
      word = word << 8 | (bytes[at + i] & 0xff);
    }
    return word;
  }

  /**
   * Sets the number of clients, a power of two, whose packets come at random or one after the
   * other.
   */
  public void clients(int count, boolean inTurn) {
    clients(count, inTurn, 0);
  }

  /** Sets the number of clients, and the first of them. */
  public void clients(int count, boolean inTurn, int first) {
    plan.set(JAVA_INT, Plan.MASK, count - 1);
    plan.set(JAVA_INT, Plan.SEQUENTIAL, inTurn ? 1 : 0);
    plan.set(JAVA_INT, Plan.NEXT, first);
  }

  /**
   * From now on sends whole short connections, interleaved: each client's SYN, ACK, request, ACK,
   * FIN and ACK. With each six packets a client begins, and earlier ones go on.
   */
  public void shortConnections(int firstClient) {
    clients(1 << 30, true, firstClient * PacketSenderLayout.SHORT_PACKETS);
    plan.set(JAVA_INT, Plan.SEQUENTIAL, PacketSenderLayout.PLAN_SHORT);
  }

  /** The clients' addresses and ports. */
  public enum Crowd {
    /** Each address once, with any port. */
    STREWN(PacketSenderLayout.CLIENTS_SCATTERED),
    /** Few addresses, 16,384 ports of each: a gateway or a load test. */
    PORTS(PacketSenderLayout.CLIENTS_PORTS),
    /** Each address once, all with the same port. */
    ADDRESSES(PacketSenderLayout.CLIENTS_ADDRESSES),
    /** One network of 256 addresses, each with one port after the other. */
    NETWORK(PacketSenderLayout.CLIENTS_NETWORK),
    /** Any address, any port. */
    RANDOM(PacketSenderLayout.CLIENTS_RANDOM);

    private final int number;

    Crowd(int number) {
      this.number = number;
    }
  }

  /** Sets the clients' addresses and ports from now on. */
  public void crowd(Crowd crowd) {
    plan.set(JAVA_INT, Plan.DISTRIBUTION, crowd.number);
  }

  /** To so many virtual addresses, a power of two, from the frame's on; each client has its own. */
  public void services(int count) {
    plan.set(JAVA_INT, Plan.SERVICES, count - 1);
  }

  /** The TCP flags from now on. */
  public void flags(int flags) {
    plan.set(
        JAVA_BYTE, Plan.FRAME + (plan.get(JAVA_INT, Plan.IPV6) == 0 ? 47L : 67L), (byte) flags);
  }

  /**
   * Sends packets.
   *
   * @return whole nanoseconds a packet, the sender's own included. By the kernel's clock: before
   *     and after a run at XDP it waits for all processors, which can take longer than the run
   */
  public double send(BpfProgram to, int packets) {
    switchTo(to);
    BpfProgram.TestRun run = sender.testRun(frame, MemorySegment.NULL, MemorySegment.NULL, packets);
    returned = run.returned();
    return run.nanos();
  }

  /**
   * Sends one packet in a run of its own, so that nothing is left of what the program did to the
   * packet before.
   *
   * @return nanoseconds by the kernel's clock, which may count in tens; the sender's own are
   *     included
   */
  public int sendOne(BpfProgram to) {
    return (int) send(to, 1);
  }

  @Override
  public void close() {
    arena.close();
    object.close();
  }
}
