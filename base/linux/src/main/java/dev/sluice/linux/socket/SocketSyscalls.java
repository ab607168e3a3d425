package dev.sluice.linux.socket;

import static dev.sluice.linux.Sys.address;
import static dev.sluice.linux.Sys.keepReachable;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.CFunction;
import dev.sluice.linux.Errno;
import dev.sluice.linux.Fd;
import dev.sluice.linux.Sys;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.ThreadBuffers;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * Thin static wrappers for the socket system calls on raw file descriptors, on which the typed
 * sockets such as {@link UdpSocket} are built. Most methods return {@code -errno} on failure, which
 * {@link #check} turns into an exception.
 *
 * <p>Socket addresses and option values are passed in the calling thread's scratch memory ({@link
 * ThreadBuffers}). For example, a caller writes an address there and then passes only its length to
 * {@link #bind}. Any thread may call these methods.
 */
public final class SocketSyscalls {
  static final int SOCK_STREAM = 1;
  public static final int SOCK_DGRAM = 2;
  public static final int SOCK_RAW = 3;
  public static final int SOCK_NONBLOCK = Fd.O_NONBLOCK;
  public static final int SOCK_CLOEXEC = Fd.O_CLOEXEC;

  public static final int MSG_TRUNC = 0x20;
  public static final int MSG_DONTWAIT = 0x40;
  static final int MSG_NOSIGNAL = 0x4000;
  private static final int SHUT_WR = 1;

  public static final int SOL_SOCKET = 1;
  public static final int SO_ERROR = 4;
  public static final int SO_RCVBUF = 8;
  public static final int SO_PRIORITY = 12;
  public static final int SO_LINGER = 13;
  public static final int SO_RCVTIMEO = 20;
  public static final int SO_BINDTODEVICE = 25;
  public static final int SO_RCVBUFFORCE = 33;
  public static final int SO_TIMESTAMPNS = 35;
  public static final int SO_MARK = 36;
  static final int SO_RXQ_OVFL = 40;
  static final int SO_MEMINFO = 55;

  /**
   * The indexes of SK_MEMINFO_WMEM_ALLOC and SK_MEMINFO_DROPS among the nine words of SO_MEMINFO.
   */
  private static final int MEMINFO_WMEM_ALLOC = 2;

  private static final int MEMINFO_DROPS = 8;

  private static final CFunction SOCKET = Sys.bind("socket");
  private static final CFunction BIND = Sys.bind("bind");
  private static final CFunction CONNECT = Sys.bind("connect");
  private static final CFunction SHUTDOWN = Sys.bind("shutdown");
  private static final CFunction GETSOCKNAME = Sys.bind("getsockname");
  private static final CFunction SETSOCKOPT = Sys.bind("setsockopt");
  private static final CFunction GETSOCKOPT = Sys.bind("getsockopt");
  private static final CFunction SENDTO = Sys.bind("sendto");
  private static final CFunction RECVFROM = Sys.bind("recvfrom");

  private static final CFunction SENDMSG = Sys.bind("sendmsg");
  private static final CFunction RECVMSG = Sys.bind("recvmsg");
  private static final CFunction RECVMMSG = Sys.bind("recvmmsg");

  private SocketSyscalls() {}

  /** Opens a socket with SOCK_CLOEXEC and returns its descriptor. */
  public static int open(int family, int type, int protocol, String attempt) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int fd = SOCKET.call(errno, family, type | SOCK_CLOEXEC, protocol);
    return (int) errno.orThrow(fd, "socket", attempt);
  }

  /** Binds a socket to the address in the thread's scratch memory. Returns 0 or {@code -errno}. */
  public static int bind(int fd, int addressLength) {
    ThreadBuffers scratch = ThreadBuffers.current();
    int result = BIND.call(scratch.errno, fd, address(scratch.address), addressLength);
    return (int) scratch.errno.orNegativeErrno(result);
  }

  /**
   * Connects a socket to the address in the thread's scratch memory. Returns 0 or {@code -errno},
   * which may be {@code -EINPROGRESS}.
   */
  static int connect(int fd, int addressLength) {
    ThreadBuffers scratch = ThreadBuffers.current();
    int result = CONNECT.call(scratch.errno, fd, address(scratch.address), addressLength);
    return (int) scratch.errno.orNegativeErrno(result);
  }

  /** Sends a FIN: 0 or {@code -errno}. */
  static int endOutput(int fd) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    return (int) errno.orNegativeErrno(SHUTDOWN.call(errno, fd, SHUT_WR));
  }

  /** Writes a socket's local address to the scratch memory. Returns 0 or {@code -errno}. */
  static int getsockname(int fd) {
    ThreadBuffers scratch = ThreadBuffers.current();
    scratch.addressLength.set(JAVA_INT, 0, (int) scratch.address.byteSize());
    int result =
        GETSOCKNAME.call(
            scratch.errno, fd, address(scratch.address), address(scratch.addressLength));
    return (int) scratch.errno.orNegativeErrno(result);
  }

  /** Sets an option to the value in the scratch memory. Returns 0 or {@code -errno}. */
  public static int option(int fd, int level, int option, int valueLength) {
    ThreadBuffers scratch = ThreadBuffers.current();
    int result =
        SETSOCKOPT.call(scratch.errno, fd, level, option, address(scratch.option), valueLength);
    return (int) scratch.errno.orNegativeErrno(result);
  }

  /** Sets an {@code int} option: 0 or {@code -errno}. */
  public static int intOption(int fd, int level, int option, int value) {
    ThreadBuffers.current().option.set(JAVA_INT, 0, value);
    return option(fd, level, option, 4);
  }

  /** Sets an {@code int} option, or throws. */
  static void set(int fd, int level, int option, int value, String attempt) {
    check(intOption(fd, level, option, value), "setsockopt", attempt);
  }

  /**
   * Sets the size of the receive buffer in bytes. With {@code forced} and CAP_NET_ADMIN it may
   * exceed net.core.rmem_max.
   */
  public static void receiveBuffer(int fd, long bytes, boolean forced) {
    int size = (int) Math.min(bytes, Integer.MAX_VALUE);
    if (!forced || intOption(fd, SOL_SOCKET, SO_RCVBUFFORCE, size) < 0) {
      int _ = intOption(fd, SOL_SOCKET, SO_RCVBUF, size);
    }
  }

  /** Binds a socket to a device with SO_BINDTODEVICE. Returns 0 or {@code -errno}. */
  static int bindDevice(int fd, String device) {
    byte[] name = device.getBytes(StandardCharsets.UTF_8);
    if (name.length > 15) {
      return -Errno.ENODEV;
    }
    MemorySegment value = ThreadBuffers.current().option;
    MemorySegment.copy(name, 0, value, JAVA_BYTE, 0, name.length);
    return option(fd, SOL_SOCKET, SO_BINDTODEVICE, name.length);
  }

  /** Reads an {@code int} option. Returns its value, or {@code -errno}. */
  public static int intOption(int fd, int level, int option) {
    ThreadBuffers scratch = ThreadBuffers.current();
    scratch.addressLength.set(JAVA_INT, 0, 4);
    int result =
        GETSOCKOPT.call(
            scratch.errno,
            fd,
            level,
            option,
            address(scratch.option),
            address(scratch.addressLength));
    return result < 0
        ? (int) scratch.errno.orNegativeErrno(result)
        : scratch.option.get(JAVA_INT, 0);
  }

  /**
   * Returns the 32-bit count of packets that the kernel dropped instead of queueing them
   * (SO_MEMINFO), or 0 before Linux 4.12.
   */
  static int drops(int fd) {
    return memoryInfo(fd, MEMINFO_DROPS);
  }

  /**
   * Returns the memory that sent packets occupy while they are still on this host, or 0 before
   * Linux 4.12.
   */
  static int unsentBytes(int fd) {
    return memoryInfo(fd, MEMINFO_WMEM_ALLOC);
  }

  private static int memoryInfo(int fd, int word) {
    ThreadBuffers scratch = ThreadBuffers.current();
    int length = (MEMINFO_DROPS + 1) * Integer.BYTES;
    scratch.addressLength.set(JAVA_INT, 0, length);
    int result =
        GETSOCKOPT.call(
            scratch.errno,
            fd,
            SOL_SOCKET,
            SO_MEMINFO,
            address(scratch.option),
            address(scratch.addressLength));
    return result < 0 || scratch.addressLength.get(JAVA_INT, 0) < length
        ? 0
        : scratch.option.get(JAVA_INT, (long) word * Integer.BYTES);
  }

  /**
   * Sends to the address in the scratch memory, without blocking. Returns the number of bytes sent,
   * or {@code -errno}.
   */
  public static int sendTo(int fd, MemorySegment data, long length, int addressLength) {
    ThreadBuffers scratch = ThreadBuffers.current();
    int n =
        keepReachable(
            data,
            SENDTO.call(
                scratch.errno,
                fd,
                address(data),
                length,
                MSG_DONTWAIT | MSG_NOSIGNAL,
                address(scratch.address),
                addressLength));
    return (int) scratch.errno.orNegativeErrno(n);
  }

  /**
   * Sends to the connected peer, without raising SIGPIPE. Returns the number of bytes sent, or
   * {@code -errno}.
   */
  static int send(int fd, MemorySegment data, long length) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int n = keepReachable(data, SENDTO.call(errno, fd, address(data), length, MSG_NOSIGNAL, 0, 0));
    return (int) errno.orNegativeErrno(n);
  }

  /** Receives data and returns its length, or {@code -errno}. */
  static int receive(int fd, MemorySegment into, int flags) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int n =
        keepReachable(into, RECVFROM.call(errno, fd, address(into), into.byteSize(), flags, 0, 0));
    return (int) errno.orNegativeErrno(n);
  }

  /**
   * Receives data, and writes the sender's address to the scratch memory. Returns the length, or
   * {@code -errno}.
   */
  public static int receiveFrom(int fd, MemorySegment into, int flags) {
    return receiveFrom(ThreadBuffers.current().errno, fd, into, flags);
  }

  /**
   * Receives from a socket that may block, and leaves the sender's address in the scratch memory.
   * The call state must come from the same arena as the buffer (see {@link Sys}).
   */
  public static int receiveFrom(Sys.CallState errno, int fd, MemorySegment into, int flags) {
    ThreadBuffers scratch = ThreadBuffers.current();
    scratch.addressLength.set(JAVA_INT, 0, (int) scratch.address.byteSize());
    int n =
        keepReachable(
            into,
            RECVFROM.call(
                errno,
                fd,
                address(into),
                into.byteSize(),
                flags,
                address(scratch.address),
                address(scratch.addressLength)));
    return (int) errno.orNegativeErrno(n);
  }

  /** Calls sendmsg(2) without blocking. Returns the number of bytes sent, or {@code -errno}. */
  static int sendMessage(int fd, MemorySegment header) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int n =
        keepReachable(
            header, SENDMSG.call(errno, fd, address(header), MSG_DONTWAIT | MSG_NOSIGNAL));
    return (int) errno.orNegativeErrno(n);
  }

  /** Calls recvmsg(2). Returns the number of bytes received, or {@code -errno}. */
  static int receiveMessage(int fd, MemorySegment header, int flags) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int n = keepReachable(header, RECVMSG.call(errno, fd, address(header), flags));
    return (int) errno.orNegativeErrno(n);
  }

  /**
   * Calls recvmmsg(2) without blocking. Returns the number of messages received, or {@code -errno}.
   */
  static int receiveMessages(int fd, MemorySegment headers, int count) {
    Sys.CallState errno = ThreadBuffers.current().errno;
    int n =
        keepReachable(headers, RECVMMSG.call(errno, fd, address(headers), count, MSG_DONTWAIT, 0));
    return (int) errno.orNegativeErrno(n);
  }

  /** Throws a {@link SyscallException} if the result is a negative errno. */
  public static void check(int result, String call, String attempt) {
    if (result < 0) {
      throw new SyscallException(call, -result, attempt);
    }
  }
}
