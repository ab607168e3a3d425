package dev.sluice.linux.netlink;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT_UNALIGNED;

import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sockaddr;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import dev.sluice.linux.socket.SocketSyscalls;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A blocking netlink(7) socket for requests to the kernel: single requests, batches, dumps, and
 * nfnetlink transactions. It matches responses to requests by sequence number. The typed clients,
 * such as {@link RtnetlinkClient} and {@link GenericNetlink}, are built on it.
 *
 * <p>The kernel processes a request during the send call, so the response is normally there at
 * once, and the receive timeout is only a safeguard. One thread at a time may use a socket.
 */
public final class NetlinkSocket implements AutoCloseable {
  private static final int SOL_NETLINK = 270;
  private static final int NETLINK_CAP_ACK = 10;
  private static final int NETLINK_EXT_ACK = 11;
  private static final int NETLINK_GET_STRICT_CHK = 12;
  private static final long TIMEOUT_SECONDS = 5;
  private static final int BUFFER = 64 * 1024;

  private static final int TRANSACTION_BUFFER = 192 * 1024;
  private static final int BATCH_MESSAGES = 100;
  private static final int MAX_REQUEST_BYTES = 4096;

  /** Bytes of struct nfgenmsg. */
  private static final int NFGENMSG = 4;

  /** How many times a dump is attempted if the table changes while the kernel dumps it. */
  private static final int DUMP_ATTEMPTS = 20;

  private final Arena arena = Arena.ofShared();
  private final Sys.CallState errno = Sys.CallState.in(arena);
  private final MemorySegment in = arena.allocate(BUFFER, 8);
  private final NetlinkReader reader = new NetlinkReader();
  private final NetlinkWriter writer = new NetlinkWriter(arena.allocate(4096, 8));
  private @Nullable NetlinkWriter batch;
  private final int fd;
  private int sequence;

  /** Whether a read has failed, so that responses to an earlier request may still be queued. */
  private boolean hasUnread;

  private boolean closed;

  private NetlinkSocket(int fd) {
    this.fd = fd;
    // An old kernel may reject these three options. Only the detailed error messages are lost then.
    int _ = SocketSyscalls.intOption(fd, SOL_NETLINK, NETLINK_CAP_ACK, 1);
    int _ = SocketSyscalls.intOption(fd, SOL_NETLINK, NETLINK_EXT_ACK, 1);
    int _ = SocketSyscalls.intOption(fd, SOL_NETLINK, NETLINK_GET_STRICT_CHK, 1);
    MemorySegment option = ThreadBuffers.current().option;
    option.set(JAVA_LONG, 0, TIMEOUT_SECONDS);
    option.set(JAVA_LONG, 8, 0);
    int _ = SocketSyscalls.option(fd, SocketSyscalls.SOL_SOCKET, SocketSyscalls.SO_RCVTIMEO, 16);
  }

  /** A socket of a netlink family (0 is NETLINK_ROUTE) in the calling thread's namespace. */
  public static NetlinkSocket open(int protocol) {
    int fd =
        SocketSyscalls.open(
            Sockaddr.AF_NETLINK,
            SocketSyscalls.SOCK_RAW,
            protocol,
            "open a netlink socket " + protocol);
    try {
      int length = Sockaddr.netlink(ThreadBuffers.current().address, 0);
      SocketSyscalls.check(SocketSyscalls.bind(fd, length), "bind", "bind a netlink socket");
      // The buffers come last, because only close() frees them.
      return new NetlinkSocket(fd);
    } catch (RuntimeException e) {
      Fd.close(fd);
      throw e;
    }
  }

  /** Starts a request; write its body, then call {@link #sendAndAwaitAck} or {@link #dump}. */
  NetlinkWriter request(int type, int flags) {
    return writer.begin(type, flags | RtnetlinkConstants.NLM_F_REQUEST, ++sequence);
  }

  /**
   * Sends the request and reads responses until its acknowledgment arrives.
   *
   * @param responses receives each message that precedes the acknowledgment; may be null
   * @return null on success, or the kernel's error
   */
  @Nullable KernelError sendAndAwaitAck(
      @Nullable Consumer<NetlinkReader> responses, String attempt) {
    send(attempt);
    while (true) {
      receive(attempt);
      while (reader.next()) {
        if (reader.sequence() != sequence) {
          continue;
        }
        if (reader.type() == RtnetlinkConstants.NLMSG_ERROR) {
          return parseError();
        }
        if (responses != null) {
          responses.accept(reader);
        }
      }
    }
  }

  /**
   * Sends a request that was built without NLM_F_ACK, and reads its single response.
   *
   * @param response receives the response
   * @return null on success, or the kernel's error
   */
  @Nullable KernelError query(Consumer<NetlinkReader> response, String attempt) {
    send(attempt);
    while (true) {
      receive(attempt);
      while (reader.next()) {
        if (reader.sequence() == sequence) {
          if (reader.type() == RtnetlinkConstants.NLMSG_ERROR) {
            return parseError();
          }
          response.accept(reader);
          return null;
        }
      }
    }
  }

  /**
   * Sends many requests in a few system calls, and reports the outcome of each in order. The kernel
   * processes a whole datagram before any acknowledgment is read, so a datagram holds only as many
   * requests as the socket can queue acknowledgments for.
   */
  void exchange(List<RtnetlinkBatch.Entry> entries, Consumer<RtnetlinkBatch.Outcome> to) {
    NetlinkWriter out = batch;
    if (out == null) {
      out = new NetlinkWriter(arena.allocate(BUFFER, 8));
      batch = out;
    }
    int done = 0;
    while (done < entries.size()) {
      int first = sequence + 1;
      int end = done;
      while (end < entries.size()
          && end - done < BATCH_MESSAGES
          && (end == done || out.length() < BUFFER - MAX_REQUEST_BYTES)) {
        RtnetlinkBatch.Entry entry = entries.get(end);
        int flags = entry.flags() | RtnetlinkConstants.NLM_F_REQUEST;
        NetlinkWriter message =
            end == done
                ? out.begin(entry.type(), flags, ++sequence)
                : out.next(entry.type(), flags, ++sequence);
        entry.body().accept(message);
        end++;
      }
      String attempt = entries.get(done).attempt();
      send(out, attempt);
      readAcknowledgments(entries.subList(done, end), first, attempt, to);
      done = end;
    }
  }

  /**
   * Sends an nfnetlink request for one object, and returns one attribute of the response.
   *
   * @param body writes what follows the netlink header
   * @return the attribute's value, which has length 0 if the response lacks the attribute, or empty
   *     if the object does not exist
   */
  public Optional<byte[]> find(
      int type, Consumer<NetlinkWriter> body, int attribute, String attempt) {
    byte[][] found = {new byte[0]};
    body.accept(request(type, 0));
    KernelError kernelError =
        query(
            response -> {
              response.attributes(NFGENMSG);
              while (response.nextAttribute()) {
                if (response.attributeType() == attribute) {
                  found[0] = response.attributeBytes();
                }
              }
            },
            attempt);
    if (kernelError == null) {
      return Optional.of(found[0]);
    }
    if (kernelError.errno() == Errno.ENOENT) {
      return Optional.empty();
    }
    throw kernelError.exception(attempt);
  }

  /**
   * Dumps nfnetlink objects, and returns one attribute of each.
   *
   * @param body writes what follows the netlink header
   */
  public List<byte[]> findAll(
      int type, Consumer<NetlinkWriter> body, int attribute, String attempt) {
    List<byte[]> found = new ArrayList<>();
    dump(
        type,
        body,
        found::clear,
        response -> {
          response.attributes(NFGENMSG);
          while (response.nextAttribute()) {
            if (response.attributeType() == attribute) {
              found.add(response.attributeBytes());
            }
          }
        },
        attempt);
    return found;
  }

  /** Starts a batch of nfnetlink messages that take effect together or not at all. */
  public Transaction transaction() {
    return new Transaction();
  }

  /** A batch of nfnetlink messages that {@link #commit} sends in one datagram. */
  public final class Transaction {
    private final Arena bufferArena = Arena.ofConfined();
    private final MemorySegment buffer = bufferArena.allocate(TRANSACTION_BUFFER, 8);
    private final NetlinkWriter out = new NetlinkWriter(buffer);
    private final int first = sequence + 1;
    private int lastStart;
    private int acknowledged;

    private Transaction() {}

    /** Starts a message. The caller writes what follows the netlink header. */
    public NetlinkWriter message(int type, int flags) {
      NetlinkWriter message =
          out.length() == 0
              ? out.begin(type, flags | RtnetlinkConstants.NLM_F_REQUEST, ++sequence)
              : out.next(type, flags | RtnetlinkConstants.NLM_F_REQUEST, ++sequence);
      lastStart = message.length() - NetlinkReader.HEADER;
      return message;
    }

    /** Asks for the acknowledgement of the present message. */
    public Transaction acknowledgeLast() {
      long flags = lastStart + 6L;
      short value = buffer.get(JAVA_SHORT_UNALIGNED, flags);
      buffer.set(JAVA_SHORT_UNALIGNED, flags, (short) (value | RtnetlinkConstants.NLM_F_ACK));
      acknowledged = sequence;
      return this;
    }

    /**
     * Sends all messages. Returns null on success. Otherwise it returns the first error, and
     * nothing has changed in the kernel.
     */
    public @Nullable KernelError commit(String attempt) {
      try (bufferArena) {
        send(out, attempt);
        while (true) {
          receive(attempt);
          while (reader.next()) {
            if (reader.type() != RtnetlinkConstants.NLMSG_ERROR || reader.sequence() - first < 0) {
              continue;
            }
            KernelError kernelError = parseError();
            if (kernelError != null || reader.sequence() == acknowledged) {
              return kernelError;
            }
          }
        }
      }
    }
  }

  private void readAcknowledgments(
      List<RtnetlinkBatch.Entry> entries,
      int first,
      String attempt,
      Consumer<RtnetlinkBatch.Outcome> to) {
    int ackCount = 0;
    while (ackCount < entries.size()) {
      receive(attempt);
      while (ackCount < entries.size() && reader.next()) {
        if (reader.type() == RtnetlinkConstants.NLMSG_ERROR
            && reader.sequence() == first + ackCount) {
          to.accept(RtnetlinkBatch.outcome(entries.get(ackCount), parseError()));
          ackCount++;
        }
      }
    }
  }

  /**
   * Sends a dump request and reads the whole response. The dump is repeated if the table changed
   * meanwhile.
   *
   * @param type the message type of the request
   * @param body writes what follows the header
   * @param start runs before each attempt, and must discard earlier results
   */
  void dump(
      int type,
      Consumer<NetlinkWriter> body,
      Runnable start,
      Consumer<NetlinkReader> each,
      String attempt) {
    for (int i = 0; i < DUMP_ATTEMPTS; i++) {
      start.run();
      body.accept(request(type, RtnetlinkConstants.NLM_F_DUMP));
      send(attempt);
      if (!readDump(each, attempt)) {
        return;
      }
    }
    throw new SyscallException(
        "netlink", Errno.EAGAIN, attempt, "the table changed during every attempt to read it");
  }

  /**
   * Reads a dump to its end. Returns true if the table changed meanwhile, so that the dump is
   * inconsistent.
   */
  private boolean readDump(Consumer<NetlinkReader> each, String attempt) {
    boolean interrupted = false;
    while (true) {
      receive(attempt);
      while (reader.next()) {
        if (reader.sequence() != sequence) {
          continue;
        }
        interrupted |= (reader.flags() & RtnetlinkConstants.NLM_F_DUMP_INTR) != 0;
        switch (reader.type()) {
          case RtnetlinkConstants.NLMSG_DONE -> {
            int error = reader.payload() >= 4 ? reader.u32(0) : 0;
            if (error < 0) {
              throw new SyscallException("netlink", -error, attempt);
            }
            return interrupted;
          }
          case RtnetlinkConstants.NLMSG_ERROR -> {
            KernelError kernelError = parseError();
            if (kernelError != null) {
              throw kernelError.exception(attempt);
            }
          }
          default -> each.accept(reader);
        }
      }
    }
  }

  private void send(String attempt) {
    send(writer, attempt);
  }

  private void send(NetlinkWriter out, String attempt) {
    discardUnread(attempt);
    MemorySegment message = out.finish();
    int length = Sockaddr.netlink(ThreadBuffers.current().address, 0);
    int sent = SocketSyscalls.sendTo(fd, message, message.byteSize(), length);
    SocketSyscalls.check(sent, "sendto", attempt);
  }

  /** Empties the queue. The kernel refuses a new dump until the previous one has been read. */
  private void discardUnread(String attempt) {
    while (hasUnread) {
      int n = SocketSyscalls.receiveFrom(errno, fd, in, SocketSyscalls.MSG_DONTWAIT);
      if (n == -Errno.EAGAIN) {
        hasUnread = false;
      } else {
        SocketSyscalls.check(n, "recvfrom", attempt);
      }
    }
  }

  private void receive(String attempt) {
    int n;
    do {
      n = SocketSyscalls.receiveFrom(errno, fd, in, SocketSyscalls.MSG_TRUNC);
    } while (n == -Errno.EINTR
        || (n >= 0 && Sockaddr.netlinkPort(ThreadBuffers.current().address) != 0));
    hasUnread |= n < 0 || n > BUFFER;
    if (n == -Errno.EAGAIN) {
      throw new SyscallException("recvfrom", Errno.ETIMEDOUT, attempt, "the kernel did not answer");
    }
    SocketSyscalls.check(n, "recvfrom", attempt);
    if (n > BUFFER) {
      throw new SyscallException(
          "recvfrom", 90, attempt, "the kernel's answer has " + n + " bytes, we read " + BUFFER);
    }
    NetlinkReader _ = reader.over(in, n);
  }

  /** Parses the current NLMSG_ERROR message. Returns null if it is an acknowledgment. */
  private @Nullable KernelError parseError() {
    return parseError(reader);
  }

  /**
   * Parses the NLMSG_ERROR message at a reader's position. Returns null if it is an acknowledgment.
   */
  static @Nullable KernelError parseError(NetlinkReader reader) {
    int error = reader.payload() >= 4 ? reader.u32(0) : -Errno.EPROTO;
    if (error == 0) {
      return null;
    }
    String message = null;
    if ((reader.flags() & RtnetlinkConstants.NLM_F_ACK_TLVS) != 0
        && reader.payload() >= 4 + NetlinkReader.HEADER) {
      int request =
          (reader.flags() & RtnetlinkConstants.NLM_F_CAPPED) != 0
              ? NetlinkReader.HEADER
              : reader.u32(4);
      reader.attributes(4L + request);
      while (reader.nextAttribute()) {
        if (reader.attributeType() == RtnetlinkConstants.NLMSGERR_ATTR_MSG) {
          message = reader.attributeString();
        }
      }
    }
    return new KernelError(-error, message);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      Fd.close(fd);
      arena.close();
    }
  }

  /**
   * An error with which the kernel rejected a request.
   *
   * @param errno the positive error number
   * @param message the kernel's explanation (extended ACK), or null if it gave none
   */
  public record KernelError(int errno, @Nullable String message) {
    public SyscallException exception(String attempt) {
      return message == null
          ? new SyscallException("netlink", errno, attempt)
          : new SyscallException("netlink", errno, attempt, message);
    }
  }
}
