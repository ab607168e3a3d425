package dev.sluice.sync.codec;

import dev.sluice.sync.ChangeVersion;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.HandoverNotice;
import dev.sluice.sync.SharedChanges;
import dev.sluice.sync.SiteOrders;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Puts a {@link Message.Summary} together, whose frames come one by one. */
final class SummaryReader {
  final ServerUseFrames use = new ServerUseFrames();
  final DrainStandingFrames standing = new DrainStandingFrames();
  private final Set<InetAddress> announced = new HashSet<>();
  private final List<DirectorSummary.Table> tables = new ArrayList<>();
  private final Map<String, SiteOrders.Order> orders = new HashMap<>();
  private @Nullable String site;
  private @Nullable HandoverNotice handover;
  private @Nullable HealthReader health;
  private final ReportReader report = new ReportReader();
  private @Nullable SharedChanges changes;
  private boolean begun;
  private int flags;
  private int count;
  private String name = "";
  private final List<Router> routers = new ArrayList<>();
  private int seen;

  /** Whether the director's own frame has come: what precedes one belongs to the next summary. */
  boolean hasBegun() {
    return begun;
  }

  /** Reads an announced address; one of a later version's family is passed over. */
  void announced(ByteBuffer body) throws ProtocolException {
    InetAddress address = FrameReader.address(body, body.remaining());
    if (address != null && announced.size() < FrameFormat.MAX_ANNOUNCED) {
      announced.add(address);
    }
  }

  /** Reads the name of the director's site. */
  void site(ByteBuffer body) {
    site = FrameReader.oneLine(body, FrameFormat.MAX_NAME);
  }

  /** Reads why the director moves instances. */
  void handover(ByteBuffer body) {
    handover = HandoverFrame.read(body);
  }

  /** Reads an order about a site. */
  void order(ByteBuffer body) {
    long millis = body.getLong();
    boolean drained = body.get() != 0;
    if (orders.size() < SiteOrders.MOST) {
      orders.put(
          FrameReader.oneLine(body, FrameFormat.MAX_NAME), new SiteOrders.Order(drained, millis));
    }
  }

  /** Takes the version of the order about a site. */
  void orderVersion(String name, ChangeVersion version) {
    orders.computeIfPresent(name, (_, order) -> new SiteOrders.Order(order.drained(), version));
  }

  /** Takes the director's shared changes; null: its version has none. */
  void changes(@Nullable SharedChanges last) {
    changes = last;
  }

  /** Reads the digests of a service. */
  void table(ByteBuffer body) {
    long table = body.getLong();
    long configured = body.getLong();
    long living = body.getLong();
    int servers = body.getInt();
    int said = body.get();
    String service = FrameReader.oneLine(body, FrameFormat.MAX_NAME);
    if (tables.size() < DirectorSummary.MOST_TABLES) {
      tables.add(
          new DirectorSummary.Table(
              service,
              table,
              configured,
              living,
              servers,
              (said & FrameFormat.CHECKED) != 0,
              (said & FrameFormat.SUFFICIENT) != 0));
    }
  }

  /** Reads a frame of the director's {@code PeerReport}. */
  void report(int type, ByteBuffer body) throws ProtocolException {
    report.read(type, body);
  }

  /** Reads a frame of the director's health report. */
  void health(int type, ByteBuffer body) throws ProtocolException {
    if (health == null && type == FrameFormat.HEALTH) {
      health = new HealthReader(body);
      return;
    }
    if (health == null || type == FrameFormat.HEALTH) {
      throw new ProtocolException("it reported on its services out of sequence");
    }
    switch (type) {
      case FrameFormat.UNFORWARDED -> health.unforwarded(body);
      case FrameFormat.ANSWER -> health.answer(body);
      case FrameFormat.SERVICE -> health.service(body);
      default -> health.servers(body);
    }
  }

  /**
   * Takes the director's own frame.
   *
   * @param count the instances that follow
   */
  void begin(int flags, int count, String name) throws ProtocolException {
    if (count > FrameFormat.MAX_ROUTERS) {
      throw new ProtocolException("it reports " + count + " VRRP instances");
    }
    this.begun = true;
    this.flags = flags;
    this.count = count;
    this.name = name;
  }

  /** Reads an instance; one in a state of a later version is passed over. */
  void add(ByteBuffer body) throws ProtocolException {
    if (seen == count) {
      throw new ProtocolException("it reports more VRRP instances than it has");
    }
    seen++;
    int id = body.get() & 0xff;
    State state = FrameFormat.state(body.get() & 0xff);
    int priority = body.get() & 0xff;
    int fullPriority = 0;
    List<InetAddress> addresses = new ArrayList<>();
    while (body.hasRemaining()) {
      int length = body.get() & 0xff;
      if (length > body.remaining()) {
        throw new ProtocolException("it sent an address that is cut off");
      }
      if (length == 1) {
        fullPriority = body.get() & 0xff;
        continue;
      }
      InetAddress address = FrameReader.address(body, length);
      if (address != null) {
        addresses.add(address);
      }
    }
    if (state != null) {
      routers.add(new Router(id, state, priority, addresses, fullPriority));
    }
  }

  /** The whole summary; null: there is more to come. */
  Message.@Nullable Summary complete() throws ProtocolException {
    return seen < count
        ? null
        : new Message.Summary(
            new DirectorSummary(
                name,
                (flags & FrameFormat.HANDS_OVER) != 0,
                (flags & FrameFormat.FOLLOWS) != 0,
                routers,
                announced,
                (flags & FrameFormat.TELLS_TABLES) == 0 ? null : tables,
                site,
                new SiteOrders(orders),
                health == null ? null : health.complete(),
                handover,
                use.complete(),
                standing.complete(),
                report.complete(),
                changes));
  }
}
