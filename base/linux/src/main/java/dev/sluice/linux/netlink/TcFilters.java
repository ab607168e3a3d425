package dev.sluice.linux.netlink;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the tc filters at the ingress of a device through rtnetlink, as {@code tc filter show dev
 * DEV ingress} does. The data plane uses the list to find out which filters run before its own
 * program. Each call opens a socket in the calling thread's network namespace.
 */
public final class TcFilters {
  private static final int NETLINK_ROUTE = 0;
  private static final int GETTFILTER = 46;

  /**
   * The parent handle TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_INGRESS), which also selects the older
   * ingress qdisc.
   */
  private static final int INGRESS = 0xfffffff2;

  /** The size of struct tcmsg. The next two constants are offsets in it. */
  private static final int HEADER_BYTES = 20;

  private static final int HANDLE = 8;
  private static final int INFO = 16;

  private static final int TCA_KIND = 1;
  private static final int TCA_OPTIONS = 2;
  private static final int TCA_CHAIN = 11;
  private static final int TCA_BPF_NAME = 7;

  private TcFilters() {}

  /**
   * A tc filter.
   *
   * @param priority the filter's priority; lower values run first
   * @param name the program's name for a BPF filter, or else the filter's kind, such as {@code
   *     flower}
   */
  public record Filter(int priority, String name) {}

  /** Returns the filters of chain 0, which every packet passes, in the order in which they run. */
  public static List<Filter> ingress(int ifindex) {
    List<Filter> filters = new ArrayList<>();
    try (var socket = NetlinkSocket.open(NETLINK_ROUTE)) {
      socket.dump(
          GETTFILTER,
          body -> body.u32(0).u32(ifindex).u32(0).u32(INGRESS).u32(0),
          filters::clear,
          message -> {
            Filter filter = filter(message);
            if (filter != null) {
              filters.add(filter);
            }
          },
          "list the tc filters of interface number " + ifindex);
    }
    return filters.stream().distinct().sorted(Comparator.comparingInt(Filter::priority)).toList();
  }

  private static @Nullable Filter filter(NetlinkReader in) {
    if (in.payload() < HEADER_BYTES || in.u32(HANDLE) == 0) {
      return null; // The dump has a header entry without a handle for each priority.
    }
    int priority = in.u32(INFO) >>> 16;
    String name = "";
    int chain = 0;
    in.attributes(HEADER_BYTES);
    while (in.nextAttribute()) {
      switch (in.attributeType()) {
        case TCA_KIND -> name = in.attributeString();
        case TCA_CHAIN -> chain = in.attributeU32();
        case TCA_OPTIONS -> name = name.equals("bpf") ? programName(in) : name;
        default -> {}
      }
    }
    return chain == 0 ? new Filter(priority, name) : null;
  }

  private static String programName(NetlinkReader in) {
    String name = "bpf";
    long outside = in.enter(0);
    while (in.nextAttribute()) {
      if (in.attributeType() == TCA_BPF_NAME) {
        name = in.attributeString();
      }
    }
    in.leave(outside);
    return name;
  }
}
