package dev.sluice.linux.netlink;

import dev.sluice.linux.SyscallException;
import java.util.List;
import java.util.function.Consumer;

/**
 * A client for one family of generic netlink (linux/genetlink.h). The IPVS data plane uses it to
 * configure the kernel's IPVS. Each response is passed to its consumer as a {@link NetlinkReader}
 * that is positioned before the first attribute.
 *
 * <p>The socket works in the network namespace of the thread that opened it. One thread at a time
 * may use it.
 */
public final class GenericNetlink implements AutoCloseable {
  /** Bytes of struct genlmsghdr. */
  public static final int HEADER = 4;

  private static final int NETLINK_GENERIC = 16;
  private static final int GENL_ID_CTRL = 16;
  private static final int CTRL_CMD_GETFAMILY = 3;
  private static final int CTRL_ATTR_FAMILY_ID = 1;
  private static final int CTRL_ATTR_FAMILY_NAME = 2;

  private final NetlinkSocket socket;
  private final int family;

  private GenericNetlink(NetlinkSocket socket, int family) {
    this.socket = socket;
    this.family = family;
  }

  /** A command of version 1, and the writer of its attributes. */
  public record Request(int command, Consumer<NetlinkWriter> attributes) {
    /** Writes what follows the netlink header. */
    public void write(NetlinkWriter out) {
      attributes.accept(out.u8(command).u8(1).u16(0));
    }
  }

  /**
   * Opens a client for the family with this name. The lookup makes the kernel load the family's
   * module.
   *
   * @throws SyscallException with ENOENT if the kernel has no such family
   */
  public static GenericNetlink open(String name) {
    NetlinkSocket socket = NetlinkSocket.open(NETLINK_GENERIC);
    try {
      int[] id = {0};
      new GenericNetlink(socket, GENL_ID_CTRL)
          .query(
              new Request(
                  CTRL_CMD_GETFAMILY, out -> out.attributeString(CTRL_ATTR_FAMILY_NAME, name)),
              response -> {
                while (response.nextAttribute()) {
                  if (response.attributeType() == CTRL_ATTR_FAMILY_ID) {
                    id[0] = response.attributeU16();
                  }
                }
              },
              "ask the kernel for " + name);
      return new GenericNetlink(socket, id[0]);
    } catch (RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Sends a request that has a single response, and passes that response to the consumer.
   *
   * @throws SyscallException if the kernel rejects the request
   */
  public void query(Request request, Consumer<NetlinkReader> response, String attempt) {
    request.write(socket.request(family, 0));
    NetlinkSocket.KernelError refusal = socket.query(atAttributes(response), attempt);
    if (refusal != null) {
      throw refusal.exception(attempt);
    }
  }

  /**
   * Sends a dump request, and passes each message of the response to {@code each}.
   *
   * @param start runs before each attempt and must discard earlier results, because an interrupted
   *     dump is repeated
   * @throws SyscallException if the kernel rejects the request
   */
  public void dump(Request request, Runnable start, Consumer<NetlinkReader> each, String attempt) {
    socket.dump(family, request::write, start, atAttributes(each), attempt);
  }

  /**
   * Sends requests in a few system calls. A rejected request does not stop the later ones.
   *
   * @return for each request, its positive errno, or 0 on success
   */
  public int[] send(List<Request> requests, String attempt) {
    int[] errnos = new int[requests.size()];
    int[] next = {0};
    socket.exchange(
        requests.stream()
            .map(r ->
                new RtnetlinkBatch.Entry(
                    family, RtnetlinkConstants.NLM_F_ACK, r::write, attempt, List.of()))
            .toList(),
        outcome -> {
          SyscallException failure = outcome.failure();
          errnos[next[0]++] = failure == null ? 0 : failure.errno();
        });
    return errnos;
  }

  private static Consumer<NetlinkReader> atAttributes(Consumer<NetlinkReader> reader) {
    return message -> {
      message.attributes(HEADER);
      reader.accept(message);
    };
  }

  @Override
  public void close() {
    socket.close();
  }
}
