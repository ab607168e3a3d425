package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.bpf.BpfLoadSpec;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfObject;
import dev.sluice.linux.bpf.BpfProgram;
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
 * A packet generator for tests and benchmarks. It sends the packets of many clients through a BPF
 * program by the kernel's test run ({@code BPF_PROG_TEST_RUN}), without a network device.
 *
 * <p>A repeated test run does not reset the packet. A small BPF program, the sender, therefore
 * rewrites the packet with the next client's address before each repetition, and then tail-calls
 * the target program. The methods of this class configure the sender through the <em>plan</em>, a
 * struct in shared memory that {@code bench/packet_generator.h} defines. Choose a frame template
 * with a method such as {@link #useRequests}, and then call {@link #send}.
 *
 * <p>The class also loads the <em>reference programs</em>: simple baselines for measurements, which
 * share the plane's tables. One thread uses an instance, unless a method says otherwise. The class
 * is not part of the product's jar.
 */
public final class PacketSender implements AutoCloseable {
  private static final int MAX_FRAME_BYTES = PacketSenderLayout.FRAME_WORDS * Long.BYTES;
  private static final int ETHERNET_BYTES = 14;

  private final BpfObject object;
  private final BpfProgram sender;

  /** The program array through which the sender tail-calls the target program. */
  private final BpfMap targetProgramMap;

  private final MemorySegment plan;
  private final Arena arena = Arena.ofShared();
  private final MemorySegment programFdBuffer = arena.allocate(8, 8);
  private final MemorySegment frameBuffer = arena.allocate(MAX_FRAME_BYTES, 8);
  private MemorySegment frame = MemorySegment.NULL;
  private int lastReturnCode;

  private PacketSender(BpfObject object) {
    this.object = object;
    sender = object.program("sender");
    targetProgramMap = object.map("candidate");
    plan = object.map(".data.plan").mmap();
    // A fixed seed for the sender's random numbers.
    plan.set(JAVA_INT, Plan.RANDOM, 0x12d687);
    plan.set(JAVA_INT, Plan.DEVICE, 1);
  }

  /** The kernel hook for which the sender and the target programs are compiled. */
  public enum Hook {
    XDP("reference"),
    TC("reference_tc");

    private final String objectName;

    Hook(String objectName) {
      this.objectName = objectName;
    }
  }

  /** Opens a sender without the reference programs, which take the verifier longer to check. */
  public static PacketSender open(XdpPlane plane, Hook hook) {
    BpfLoadSpec spec = spec(hook).withMaxEntries("lru", 1).withMaxEntries("lru6", 1);
    return new PacketSender(plane.maps().share(spec).withPrograms(List.of("sender")).load());
  }

  /**
   * Opens a sender with the reference programs, which share this plane's tables.
   *
   * @param connections the capacity of the reference program's IPv4 connection table
   * @param connections6 the capacity of the reference program's IPv6 connection table
   */
  public static PacketSender open(XdpPlane plane, Hook hook, int connections, int connections6) {
    BpfLoadSpec spec =
        spec(hook).withMaxEntries("lru", connections).withMaxEntries("lru6", connections6);
    return new PacketSender(plane.maps().share(spec).load());
  }

  /**
   * Opens a sender for XDP that can {@link #recordRequests} the requests of the given number of
   * clients.
   */
  public static PacketSender openRecording(XdpPlane plane, int clients) {
    BpfLoadSpec spec =
        spec(Hook.XDP)
            .withMaxEntries("lru", 1)
            .withMaxEntries("lru6", 1)
            .withMaxEntries("recorded", clients);
    return new PacketSender(plane.maps().share(spec).load());
  }

  private static BpfLoadSpec spec(Hook hook) {
    return BpfObjects.spec(hook.objectName).withConstant("test_clock", 0);
  }

  /**
   * Opens a sender without a plane, for the programs {@code r1_swap} and {@code sink}, which can be
   * attached to devices.
   */
  public static PacketSender openStandalone(Hook hook) {
    return new PacketSender(PlaneMaps.withSizeConstants(spec(hook), Map.of()).load());
  }

  /** Sets the device to which the reference program {@code r1_swap} redirects packets. */
  public void setRedirectDevice(int ifindex) {
    plan.set(JAVA_INT, Plan.DEVICE, ifindex);
  }

  /**
   * Configures the program {@code again}, which sends forwarded packets back to the director so
   * that they circulate.
   *
   * @param header the Ethernet header with which each packet starts its next round, or null to drop
   *     the packets
   */
  public void setRecirculation(byte @Nullable [] header) {
    if (header != null) {
      MemorySegment.copy(header, 0, plan, JAVA_BYTE, Plan.FRAME, ETHERNET_BYTES);
    }
    plan.set(JAVA_INT, Plan.MASK, header == null ? 0 : 1);
  }

  /**
   * Returns how many packets the program {@code again} has recirculated. The counter has 32 bits.
   */
  public int recirculatedPackets() {
    return plan.get(JAVA_INT, Plan.NEXT);
  }

  /** Returns a reference program, such as {@code r0_nothing}, {@code r1_swap} or {@code r2_lru}. */
  public BpfProgram referenceProgram(String name) {
    return object.program(name);
  }

  /**
   * Makes later runs send client requests to the frame's VIP. The clients' addresses count up from
   * the frame's source address.
   *
   * @param bytes a frame with Ethernet, IP and TCP or UDP headers; its length is a multiple of 8,
   *     from 64 (80 for IPv6) to 96
   */
  public void useRequests(byte[] bytes) {
    writeFrameTemplate(bytes, Traffic.REQUESTS);
  }

  /**
   * Makes later runs send requests to a program that encapsulates them. The sender removes the
   * tunnel header before the next repetition.
   */
  public void useEncapsulatedRequests(byte[] bytes) {
    writeFrameTemplate(bytes, Traffic.TUNNELED_REQUESTS);
  }

  /**
   * Makes later runs send requests to an XDP program that replaces each request with its own reply.
   */
  public void useAnsweredRequests(byte[] bytes) {
    writeFrameTemplate(bytes, Traffic.REQUESTS);
    plan.set(JAVA_INT, Plan.TUNNEL, PacketSenderLayout.PLAN_REPLACED);
  }

  /**
   * Makes later runs send a server's replies. The clients' addresses count up from the frame's
   * destination address.
   */
  public void useReplies(byte[] bytes) {
    writeFrameTemplate(bytes, Traffic.REPLIES);
  }

  /**
   * Sends IPv4 requests, and records the addresses, ports and sequence number with which each
   * client's request leaves for its server.
   */
  public void recordRequests(BpfProgram target, int packets) {
    plan.set(JAVA_INT, Plan.REPLIES, PacketSenderLayout.PLAN_RECORDS);
    double _ = send(target, 2 * packets); // every second repetition only records
    plan.set(JAVA_INT, Plan.REPLIES, 0);
  }

  /** Returns the sequence number with which this client's recorded request left. */
  public int recordedSequence(int client) {
    return Integer.reverseBytes(
        object
            .map("recorded")
            .mmap()
            .get(JAVA_INT, (long) client * FrameTuple.SIZE + FrameTuple.SEQUENCE));
  }

  /**
   * Makes later runs send the servers' replies to the recorded requests. The frame's acknowledgment
   * number is added to the sequence number of each request.
   */
  public void useRecordedReplies(byte[] bytes) {
    writeFrameTemplate(bytes, Traffic.REPLIES);
    plan.set(JAVA_INT, Plan.REPLIES, PacketSenderLayout.PLAN_REPLIES);
  }

  /**
   * Stops or resumes the sender. A stopped sender sends nothing, so the current run ends soon. May
   * be called from any thread.
   */
  public void setStopped(boolean stopped) {
    SharedMemory.putInt(plan, Plan.STOPPED, stopped ? 1 : 0);
  }

  /**
   * Sends the remaining packets of a run to another program. Another thread may call this method
   * once the run has begun.
   */
  public void switchTo(BpfProgram target) {
    programFdBuffer.set(JAVA_INT, 0, target.fd());
    targetProgramMap.update(0, programFdBuffer);
  }

  /** Returns the number of packets sent in all runs. May be called from any thread. */
  public long sentPackets() {
    return SharedMemory.getLong(plan, Plan.SENT);
  }

  /** Returns the program's return code for the last packet of {@link #send} or {@link #sendOne}. */
  public int lastReturnCode() {
    return lastReturnCode;
  }

  /** The kind of packets that the sender generates. */
  private enum Traffic {
    REQUESTS,
    TUNNELED_REQUESTS,
    REPLIES
  }

  private void writeFrameTemplate(byte[] bytes, Traffic traffic) {
    boolean toClients = traffic == Traffic.REPLIES;
    boolean tunnel = traffic == Traffic.TUNNELED_REQUESTS;
    // Byte 12 is the first byte of the EtherType, which is 0x86dd for IPv6.
    boolean ipv6 = bytes[12] == (byte) 0x86;
    MemorySegment.copy(bytes, 0, frameBuffer, JAVA_BYTE, 0, bytes.length);
    frame = frameBuffer.asSlice(0, bytes.length);
    MemorySegment.copy(frame, 0, plan, Plan.FRAME, bytes.length);
    int source =
        readBigEndianInt(
            bytes, ipv6 ? PacketSenderLayout.SOURCE6_OFFSET : PacketSenderLayout.SOURCE4_OFFSET);
    int destination =
        readBigEndianInt(
            bytes,
            ipv6 ? PacketSenderLayout.DESTINATION6_OFFSET : PacketSenderLayout.DESTINATION4_OFFSET);
    plan.set(JAVA_INT, Plan.BYTES, bytes.length);
    plan.set(JAVA_INT, Plan.IPV6, ipv6 ? 1 : 0);
    plan.set(JAVA_INT, Plan.REPLIES, toClients ? 1 : 0);
    plan.set(JAVA_INT, Plan.TUNNEL, tunnel ? 1 : 0);
    plan.set(JAVA_INT, Plan.CLIENT, toClients ? destination : source);
    plan.set(JAVA_INT, Plan.SERVICE, destination);
  }

  private static int readBigEndianInt(byte[] bytes, int offset) {
    int value = 0;
    for (int i = 0; i < 4; i++) {
      value = value << 8 | (bytes[offset + i] & 0xff);
    }
    return value;
  }

  /**
   * Sets the number of clients, which must be a power of two, and whether they send sequentially or
   * in random order.
   */
  public void setClients(int count, boolean sequential) {
    setClients(count, sequential, 0);
  }

  /** Sets the number of clients, their order, and the index of the first client. */
  public void setClients(int count, boolean sequential, int firstClient) {
    plan.set(JAVA_INT, Plan.MASK, count - 1);
    plan.set(JAVA_INT, Plan.SEQUENTIAL, sequential ? 1 : 0);
    plan.set(JAVA_INT, Plan.NEXT, firstClient);
  }

  /**
   * Makes later runs send complete short connections. Each client sends a SYN, an ACK, a request,
   * an ACK, a FIN and an ACK. The connections are interleaved: in every six packets one new client
   * starts, and five earlier clients continue.
   */
  public void useShortConnections(int firstClient) {
    setClients(1 << 30, true, firstClient * PacketSenderLayout.SHORT_PACKETS);
    plan.set(JAVA_INT, Plan.SEQUENTIAL, PacketSenderLayout.PLAN_SHORT);
  }

  /** How the addresses and ports of the generated clients are distributed. */
  public enum ClientDistribution {
    /** Each address is used once, with a pseudo-random port. */
    SCATTERED(PacketSenderLayout.CLIENTS_SCATTERED),
    /** A few addresses with 16,384 ports each, as from a NAT gateway or a load test. */
    PORTS(PacketSenderLayout.CLIENTS_PORTS),
    /** Each address is used once, and all clients have the same port. */
    ADDRESSES(PacketSenderLayout.CLIENTS_ADDRESSES),
    /** One network of 256 addresses, each of which uses consecutive ports. */
    NETWORK(PacketSenderLayout.CLIENTS_NETWORK),
    /** Pseudo-random addresses and ports. */
    RANDOM(PacketSenderLayout.CLIENTS_RANDOM);

    private final int code;

    ClientDistribution(int code) {
      this.code = code;
    }
  }

  /** Sets the distribution of the clients' addresses and ports for later runs. */
  public void setClientDistribution(ClientDistribution distribution) {
    plan.set(JAVA_INT, Plan.DISTRIBUTION, distribution.code);
  }

  /**
   * Spreads the clients over {@code count} consecutive VIPs, beginning with the frame's
   * destination. The count must be a power of two. A client always uses the same VIP.
   */
  public void setServiceCount(int count) {
    plan.set(JAVA_INT, Plan.SERVICES, count - 1);
  }

  /** Sets the TCP flags in the frame template. */
  public void setTcpFlags(int flags) {
    // The flags are byte 13 of the TCP header, which starts at byte 34 for IPv4 and 54 for IPv6.
    plan.set(
        JAVA_BYTE, Plan.FRAME + (plan.get(JAVA_INT, Plan.IPV6) == 0 ? 47L : 67L), (byte) flags);
  }

  /**
   * Sends packets through the target program in one test run.
   *
   * @return the time per packet in whole nanoseconds, including the sender's overhead. The kernel
   *     measures it, because before and after an XDP run the kernel waits for all CPUs, which can
   *     take longer than the run itself
   */
  public double send(BpfProgram target, int packets) {
    switchTo(target);
    BpfProgram.TestRun run = sender.testRun(frame, MemorySegment.NULL, MemorySegment.NULL, packets);
    lastReturnCode = run.returned();
    return run.nanos();
  }

  /**
   * Sends one packet in a separate test run, so that none of the program's changes to the previous
   * packet remain.
   *
   * @return the time in nanoseconds, including the sender's overhead. The kernel's clock may have a
   *     resolution of ten nanoseconds
   */
  public int sendOne(BpfProgram target) {
    return (int) send(target, 1);
  }

  @Override
  public void close() {
    arena.close();
    object.close();
  }
}
