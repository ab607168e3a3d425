package dev.sluice.linux.socket;

import static dev.sluice.linux.Sys.address;
import static dev.sluice.linux.Sys.keeping;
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

/** The socket calls, on descriptors; what a socket is for is the business of its class. */
public final class Sockets {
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

  /** SK_MEMINFO_WMEM_ALLOC and SK_MEMINFO_DROPS: places among the nine words of SO_MEMINFO. */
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

  private Sockets() {}

  /** A socket, closed on exec. */
  public static int open(int family, int type, int protocol, String attempt) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int fd = SOCKET.call(errno, family, type | SOCK_CLOEXEC, protocol);
    return (int) errno.orThrow(fd, "socket", attempt);
  }

  /** 0 or {@code -errno}; the address lies in the scratch memory. */
  public static int bind(int fd, int addressLength) {
    ThreadBuffers scratch = ThreadBuffers.mine();
    int result = BIND.call(scratch.errno, fd, address(scratch.address), addressLength);
    return (int) scratch.errno.or(result);
  }

  /** 0 or {@code -errno} (EINPROGRESS among them); the address lies in the scratch memory. */
  static int connect(int fd, int addressLength) {
    ThreadBuffers scratch = ThreadBuffers.mine();
    int result = CONNECT.call(scratch.errno, fd, address(scratch.address), addressLength);
    return (int) scratch.errno.or(result);
  }

  /** Sends a FIN: 0 or {@code -errno}. */
  static int endOutput(int fd) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    return (int) errno.or(SHUTDOWN.call(errno, fd, SHUT_WR));
  }

  /** Leaves a socket's own address in the scratch memory: 0 or {@code -errno}. */
  static int name(int fd) {
    ThreadBuffers scratch = ThreadBuffers.mine();
    scratch.addressLength.set(JAVA_INT, 0, (int) scratch.address.byteSize());
    int result =
        GETSOCKNAME.call(
            scratch.errno, fd, address(scratch.address), address(scratch.addressLength));
    return (int) scratch.errno.or(result);
  }

  /** Sets an option whose value lies in the scratch memory: 0 or {@code -errno}. */
  public static int option(int fd, int level, int option, int valueLength) {
    ThreadBuffers scratch = ThreadBuffers.mine();
    int result =
        SETSOCKOPT.call(scratch.errno, fd, level, option, address(scratch.option), valueLength);
    return (int) scratch.errno.or(result);
  }

  /** Sets an {@code int} option: 0 or {@code -errno}. */
  public static int intOption(int fd, int level, int option, int value) {
    ThreadBuffers.mine().option.set(JAVA_INT, 0, value);
    return option(fd, level, option, 4);
  }

  /** Sets an {@code int} option, or throws. */
  static void set(int fd, int level, int option, int value, String attempt) {
    check(intOption(fd, level, option, value), "setsockopt", attempt);
  }

  /** A receive buffer of so many bytes; forced: beyond net.core.rmem_max, with CAP_NET_ADMIN. */
  public static void receiveBuffer(int fd, long bytes, boolean forced) {
    int size = (int) Math.min(bytes, Integer.MAX_VALUE);
    if (!forced || intOption(fd, SOL_SOCKET, SO_RCVBUFFORCE, size) < 0) {
      int _ = intOption(fd, SOL_SOCKET, SO_RCVBUF, size);
    }
  }

  /** SO_BINDTODEVICE: 0 or {@code -errno}. */
  static int bindDevice(int fd, String device) {
    byte[] name = device.getBytes(StandardCharsets.UTF_8);
    if (name.length > 15) {
      return -Errno.ENODEV;
    }
    MemorySegment value = ThreadBuffers.mine().option;
    MemorySegment.copy(name, 0, value, JAVA_BYTE, 0, name.length);
    return option(fd, SOL_SOCKET, SO_BINDTODEVICE, name.length);
  }

  /** An {@code int} option's value, or {@code -errno}. */
  public static int intOption(int fd, int level, int option) {
    ThreadBuffers scratch = ThreadBuffers.mine();
    scratch.addressLength.set(JAVA_INT, 0, 4);
    int result =
        GETSOCKOPT.call(
            scratch.errno,
            fd,
            level,
            option,
            address(scratch.option),
            address(scratch.addressLength));
    return result < 0 ? (int) scratch.errno.or(result) : scratch.option.get(JAVA_INT, 0);
  }

  /**
   * SO_MEMINFO's count of packets that the kernel dropped instead of queueing them, as 32 bits; 0
   * where the kernel does not say (before 4.12).
   */
  static int drops(int fd) {
    return memoryInfo(fd, MEMINFO_DROPS);
  }

  /** The memory of what was sent and has not left this machine; 0 before Linux 4.12. */
  static int unsent(int fd) {
    return memoryInfo(fd, MEMINFO_WMEM_ALLOC);
  }

  private static int memoryInfo(int fd, int word) {
    ThreadBuffers scratch = ThreadBuffers.mine();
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

  /** Sends to the address in the scratch memory: bytes sent or {@code -errno}; never waits. */
  public static int sendTo(int fd, MemorySegment data, long length, int addressLength) {
    ThreadBuffers scratch = ThreadBuffers.mine();
    int n =
        keeping(
            data,
            SENDTO.call(
                scratch.errno,
                fd,
                address(data),
                length,
                MSG_DONTWAIT | MSG_NOSIGNAL,
                address(scratch.address),
                addressLength));
    return (int) scratch.errno.or(n);
  }

  /** Sends to the connected peer: bytes sent or {@code -errno}; a lost peer raises no signal. */
  static int send(int fd, MemorySegment data, long length) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int n = keeping(data, SENDTO.call(errno, fd, address(data), length, MSG_NOSIGNAL, 0, 0));
    return (int) errno.or(n);
  }

  /** Receives: bytes or {@code -errno}. */
  static int receive(int fd, MemorySegment into, int flags) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int n = keeping(into, RECVFROM.call(errno, fd, address(into), into.byteSize(), flags, 0, 0));
    return (int) errno.or(n);
  }

  /** Receives, and leaves the sender in the scratch memory: bytes or {@code -errno}. */
  public static int receiveFrom(int fd, MemorySegment into, int flags) {
    return receiveFrom(ThreadBuffers.mine().errno, fd, into, flags);
  }

  /**
   * Receives from a socket that may wait, and leaves the sender in the scratch memory; the state is
   * from the same arena as the memory.
   */
  public static int receiveFrom(Sys.CallState errno, int fd, MemorySegment into, int flags) {
    ThreadBuffers scratch = ThreadBuffers.mine();
    scratch.addressLength.set(JAVA_INT, 0, (int) scratch.address.byteSize());
    int n =
        keeping(
            into,
            RECVFROM.call(
                errno,
                fd,
                address(into),
                into.byteSize(),
                flags,
                address(scratch.address),
                address(scratch.addressLength)));
    return (int) errno.or(n);
  }

  /** Sends what a {@code struct msghdr} describes: bytes sent or {@code -errno}; never waits. */
  static int sendMessage(int fd, MemorySegment header) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int n = keeping(header, SENDMSG.call(errno, fd, address(header), MSG_DONTWAIT | MSG_NOSIGNAL));
    return (int) errno.or(n);
  }

  /** Receives into what a {@code struct msghdr} points to: bytes or {@code -errno}. */
  static int receiveMessage(int fd, MemorySegment header, int flags) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int n = keeping(header, RECVMSG.call(errno, fd, address(header), flags));
    return (int) errno.or(n);
  }

  /** Receives into an array of {@code struct mmsghdr}: a count or {@code -errno}; never waits. */
  static int receiveMessages(int fd, MemorySegment headers, int count) {
    Sys.CallState errno = ThreadBuffers.mine().errno;
    int n = keeping(headers, RECVMMSG.call(errno, fd, address(headers), count, MSG_DONTWAIT, 0));
    return (int) errno.or(n);
  }

  /** Throws for {@code -errno}. */
  public static void check(int result, String call, String attempt) {
    if (result < 0) {
      throw new SyscallException(call, -result, attempt);
    }
  }
}
