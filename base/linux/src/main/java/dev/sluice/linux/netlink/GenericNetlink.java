package dev.sluice.linux.netlink;

import dev.sluice.linux.SyscallException;
import java.util.List;
import java.util.function.Consumer;

/**
 * A socket for one family of generic netlink (linux/genetlink.h), in the namespace of the thread
 * that opened it. It belongs to one thread at a time. Readers of answers stand before the first
 * attribute.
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
   * Looks the family up, for which the kernel loads its module.
   *
   * @throws SyscallException ENOENT: this kernel has no such family
   */
  public static GenericNetlink open(String name) {
    NetlinkSocket socket = NetlinkSocket.open(NETLINK_GENERIC);
    try {
      int[] id = {0};
      new GenericNetlink(socket, GENL_ID_CTRL)
          .ask(
              new Request(
                  CTRL_CMD_GETFAMILY, out -> out.attributeString(CTRL_ATTR_FAMILY_NAME, name)),
              answer -> {
                while (answer.nextAttribute()) {
                  if (answer.attributeType() == CTRL_ATTR_FAMILY_ID) {
                    id[0] = answer.attributeU16();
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
   * Asks for one thing.
   *
   * @throws SyscallException the kernel's refusal
   */
  public void ask(Request request, Consumer<NetlinkReader> answer, String attempt) {
    request.write(socket.request(family, 0));
    NetlinkSocket.Refusal refusal = socket.ask(atAttributes(answer), attempt);
    if (refusal != null) {
      throw refusal.exception(attempt);
    }
  }

  /**
   * Asks for a list.
   *
   * @param start called before each attempt: forget what came so far
   * @throws SyscallException the kernel's refusal
   */
  public void dump(Request request, Runnable start, Consumer<NetlinkReader> each, String attempt) {
    socket.dump(family, request::write, start, atAttributes(each), attempt);
  }

  /**
   * Sends requests in few system calls; a refusal does not stop those behind it.
   *
   * @return the positive errno of each, or 0
   */
  public int[] send(List<Request> requests, String attempt) {
    int[] errnos = new int[requests.size()];
    int[] next = {0};
    socket.exchange(
        requests.stream()
            .map(r ->
                new RouteBatch.Entry(family, Rtnetlink.NLM_F_ACK, r::write, attempt, List.of()))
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
