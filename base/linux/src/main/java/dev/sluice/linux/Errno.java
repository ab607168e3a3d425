package dev.sluice.linux;

/**
 * The Linux error numbers (errno(3)), with their symbolic names and their descriptions for
 * messages. The numbers are the same on x86-64 and arm64.
 */
public final class Errno {
  private Errno() {}

  public static final int EPERM = 1;
  public static final int ENOENT = 2;
  public static final int EINTR = 4;
  public static final int EAGAIN = 11;
  public static final int EACCES = 13;
  public static final int EBUSY = 16;
  public static final int EEXIST = 17;
  public static final int ENFILE = 23;
  public static final int EMFILE = 24;
  public static final int ENODEV = 19;
  public static final int ENOTDIR = 20;
  public static final int EINVAL = 22;
  public static final int ENOSPC = 28;
  public static final int EPIPE = 32;
  public static final int ERANGE = 34;
  public static final int ESRCH = 3;
  public static final int EPROTO = 71;
  public static final int EPROTONOSUPPORT = 93;
  public static final int EOPNOTSUPP = 95;
  public static final int EAFNOSUPPORT = 97;
  public static final int EADDRINUSE = 98;
  public static final int EADDRNOTAVAIL = 99;
  public static final int ENETDOWN = 100;
  public static final int ENETUNREACH = 101;
  public static final int ECONNRESET = 104;
  public static final int ECONNREFUSED = 111;
  public static final int EHOSTUNREACH = 113;
  public static final int ETIMEDOUT = 110;
  public static final int EINPROGRESS = 115;
  public static final int E2BIG = 7;
  public static final int ENOBUFS = 105;
  public static final int ENXIO = 6;
  public static final int ENOSYS = 38;
  public static final int EBADF = 9;
  public static final int ENOMEM = 12;
  public static final int ESTALE = 116;

  /**
   * Returns whether this errno means that a system call is unavailable. Use it only for calls that
   * need no permission: an old kernel returns ENOSYS, and a container's seccomp filter may return
   * EPERM for a call that it does not know.
   */
  public static boolean isUnsupportedSyscall(int errno) {
    return errno == ENOSYS || errno == EPERM;
  }

  /**
   * Returns the symbolic name, such as {@code EAGAIN} for 11, or a text such as {@code errno 4001}
   * for an unknown number.
   */
  public static String name(int errno) {
    return switch (errno) {
      case 1 -> "EPERM";
      case 2 -> "ENOENT";
      case 3 -> "ESRCH";
      case 4 -> "EINTR";
      case 5 -> "EIO";
      case 6 -> "ENXIO";
      case 7 -> "E2BIG";
      case 8 -> "ENOEXEC";
      case 9 -> "EBADF";
      case 10 -> "ECHILD";
      case 11 -> "EAGAIN";
      case 12 -> "ENOMEM";
      case 13 -> "EACCES";
      case 14 -> "EFAULT";
      case 15 -> "ENOTBLK";
      case 16 -> "EBUSY";
      case 17 -> "EEXIST";
      case 18 -> "EXDEV";
      case 19 -> "ENODEV";
      case 20 -> "ENOTDIR";
      case 21 -> "EISDIR";
      case 22 -> "EINVAL";
      case 23 -> "ENFILE";
      case 24 -> "EMFILE";
      case 25 -> "ENOTTY";
      case 26 -> "ETXTBSY";
      case 27 -> "EFBIG";
      case 28 -> "ENOSPC";
      case 29 -> "ESPIPE";
      case 30 -> "EROFS";
      case 31 -> "EMLINK";
      case 32 -> "EPIPE";
      case 33 -> "EDOM";
      case 34 -> "ERANGE";
      case 35 -> "EDEADLK";
      case 36 -> "ENAMETOOLONG";
      case 37 -> "ENOLCK";
      case 38 -> "ENOSYS";
      case 39 -> "ENOTEMPTY";
      case 40 -> "ELOOP";
      case 42 -> "ENOMSG";
      case 43 -> "EIDRM";
      case 44 -> "ECHRNG";
      case 45 -> "EL2NSYNC";
      case 46 -> "EL3HLT";
      case 47 -> "EL3RST";
      case 48 -> "ELNRNG";
      case 49 -> "EUNATCH";
      case 50 -> "ENOCSI";
      case 51 -> "EL2HLT";
      case 52 -> "EBADE";
      case 53 -> "EBADR";
      case 54 -> "EXFULL";
      case 55 -> "ENOANO";
      case 56 -> "EBADRQC";
      case 57 -> "EBADSLT";
      case 59 -> "EBFONT";
      case 60 -> "ENOSTR";
      case 61 -> "ENODATA";
      case 62 -> "ETIME";
      case 63 -> "ENOSR";
      case 64 -> "ENONET";
      case 65 -> "ENOPKG";
      case 66 -> "EREMOTE";
      case 67 -> "ENOLINK";
      case 68 -> "EADV";
      case 69 -> "ESRMNT";
      case 70 -> "ECOMM";
      case 71 -> "EPROTO";
      case 72 -> "EMULTIHOP";
      case 73 -> "EDOTDOT";
      case 74 -> "EBADMSG";
      case 75 -> "EOVERFLOW";
      case 76 -> "ENOTUNIQ";
      case 77 -> "EBADFD";
      case 78 -> "EREMCHG";
      case 79 -> "ELIBACC";
      case 80 -> "ELIBBAD";
      case 81 -> "ELIBSCN";
      case 82 -> "ELIBMAX";
      case 83 -> "ELIBEXEC";
      case 84 -> "EILSEQ";
      case 85 -> "ERESTART";
      case 86 -> "ESTRPIPE";
      case 87 -> "EUSERS";
      case 88 -> "ENOTSOCK";
      case 89 -> "EDESTADDRREQ";
      case 90 -> "EMSGSIZE";
      case 91 -> "EPROTOTYPE";
      case 92 -> "ENOPROTOOPT";
      case 93 -> "EPROTONOSUPPORT";
      case 94 -> "ESOCKTNOSUPPORT";
      case 95 -> "EOPNOTSUPP";
      case 96 -> "EPFNOSUPPORT";
      case 97 -> "EAFNOSUPPORT";
      case 98 -> "EADDRINUSE";
      case 99 -> "EADDRNOTAVAIL";
      case 100 -> "ENETDOWN";
      case 101 -> "ENETUNREACH";
      case 102 -> "ENETRESET";
      case 103 -> "ECONNABORTED";
      case 104 -> "ECONNRESET";
      case 105 -> "ENOBUFS";
      case 106 -> "EISCONN";
      case 107 -> "ENOTCONN";
      case 108 -> "ESHUTDOWN";
      case 109 -> "ETOOMANYREFS";
      case 110 -> "ETIMEDOUT";
      case 111 -> "ECONNREFUSED";
      case 112 -> "EHOSTDOWN";
      case 113 -> "EHOSTUNREACH";
      case 114 -> "EALREADY";
      case 115 -> "EINPROGRESS";
      case 116 -> "ESTALE";
      case 117 -> "EUCLEAN";
      case 118 -> "ENOTNAM";
      case 119 -> "ENAVAIL";
      case 120 -> "EISNAM";
      case 121 -> "EREMOTEIO";
      case 122 -> "EDQUOT";
      case 123 -> "ENOMEDIUM";
      case 124 -> "EMEDIUMTYPE";
      case 125 -> "ECANCELED";
      case 126 -> "ENOKEY";
      case 127 -> "EKEYEXPIRED";
      case 128 -> "EKEYREVOKED";
      case 129 -> "EKEYREJECTED";
      case 130 -> "EOWNERDEAD";
      case 131 -> "ENOTRECOVERABLE";
      case 132 -> "ERFKILL";
      default -> "errno " + errno;
    };
  }

  /** Returns whether an error comes from a shortage or a signal, so that a retry may succeed. */
  public static boolean isTransient(int errno) {
    return switch (errno) {
      case EINTR, EAGAIN, ENOMEM, ENFILE, EMFILE, ENOBUFS, ETIMEDOUT -> true;
      default -> false;
    };
  }

  /** Returns the C library's description of an error number, with a lowercase first letter. */
  public static String text(int errno) {
    return switch (errno) {
      case 1 -> "operation not permitted";
      case 2 -> "no such file or directory";
      case 3 -> "no such process";
      case 4 -> "interrupted system call";
      case 5 -> "input/output error";
      case 6 -> "no such device or address";
      case 7 -> "argument list too long";
      case 8 -> "exec format error";
      case 9 -> "bad file descriptor";
      case 10 -> "no child processes";
      case 11 -> "resource temporarily unavailable";
      case 12 -> "cannot allocate memory";
      case 13 -> "permission denied";
      case 14 -> "bad address";
      case 15 -> "block device required";
      case 16 -> "device or resource busy";
      case 17 -> "file exists";
      case 18 -> "invalid cross-device link";
      case 19 -> "no such device";
      case 20 -> "not a directory";
      case 21 -> "is a directory";
      case 22 -> "invalid argument";
      case 23 -> "too many open files in system";
      case 24 -> "too many open files";
      case 25 -> "inappropriate ioctl for device";
      case 26 -> "text file busy";
      case 27 -> "file too large";
      case 28 -> "no space left on device";
      case 29 -> "illegal seek";
      case 30 -> "read-only file system";
      case 31 -> "too many links";
      case 32 -> "broken pipe";
      case 33 -> "numerical argument out of domain";
      case 34 -> "numerical result out of range";
      case 35 -> "resource deadlock avoided";
      case 36 -> "file name too long";
      case 37 -> "no locks available";
      case 38 -> "function not implemented";
      case 39 -> "directory not empty";
      case 40 -> "too many levels of symbolic links";
      case 42 -> "no message of desired type";
      case 43 -> "identifier removed";
      case 44 -> "channel number out of range";
      case 45 -> "level 2 not synchronized";
      case 46 -> "level 3 halted";
      case 47 -> "level 3 reset";
      case 48 -> "link number out of range";
      case 49 -> "protocol driver not attached";
      case 50 -> "no CSI structure available";
      case 51 -> "level 2 halted";
      case 52 -> "invalid exchange";
      case 53 -> "invalid request descriptor";
      case 54 -> "exchange full";
      case 55 -> "no anode";
      case 56 -> "invalid request code";
      case 57 -> "invalid slot";
      case 59 -> "bad font file format";
      case 60 -> "device not a stream";
      case 61 -> "no data available";
      case 62 -> "timer expired";
      case 63 -> "out of streams resources";
      case 64 -> "machine is not on the network";
      case 65 -> "package not installed";
      case 66 -> "object is remote";
      case 67 -> "link has been severed";
      case 68 -> "advertise error";
      case 69 -> "srmount error";
      case 70 -> "communication error on send";
      case 71 -> "protocol error";
      case 72 -> "multihop attempted";
      case 73 -> "RFS specific error";
      case 74 -> "bad message";
      case 75 -> "value too large for defined data type";
      case 76 -> "name not unique on network";
      case 77 -> "file descriptor in bad state";
      case 78 -> "remote address changed";
      case 79 -> "can not access a needed shared library";
      case 80 -> "accessing a corrupted shared library";
      case 81 -> ".lib section in a.out corrupted";
      case 82 -> "attempting to link in too many shared libraries";
      case 83 -> "cannot exec a shared library directly";
      case 84 -> "invalid or incomplete multibyte or wide character";
      case 85 -> "interrupted system call should be restarted";
      case 86 -> "streams pipe error";
      case 87 -> "too many users";
      case 88 -> "socket operation on non-socket";
      case 89 -> "destination address required";
      case 90 -> "message too long";
      case 91 -> "protocol wrong type for socket";
      case 92 -> "protocol not available";
      case 93 -> "protocol not supported";
      case 94 -> "socket type not supported";
      case 95 -> "operation not supported";
      case 96 -> "protocol family not supported";
      case 97 -> "address family not supported by protocol";
      case 98 -> "address already in use";
      case 99 -> "cannot assign requested address";
      case 100 -> "network is down";
      case 101 -> "network is unreachable";
      case 102 -> "network dropped connection on reset";
      case 103 -> "software caused connection abort";
      case 104 -> "connection reset by peer";
      case 105 -> "no buffer space available";
      case 106 -> "transport endpoint is already connected";
      case 107 -> "transport endpoint is not connected";
      case 108 -> "cannot send after transport endpoint shutdown";
      case 109 -> "too many references: cannot splice";
      case 110 -> "connection timed out";
      case 111 -> "connection refused";
      case 112 -> "host is down";
      case 113 -> "no route to host";
      case 114 -> "operation already in progress";
      case 115 -> "operation now in progress";
      case 116 -> "stale file handle";
      case 117 -> "structure needs cleaning";
      case 118 -> "not a XENIX named type file";
      case 119 -> "no XENIX semaphores available";
      case 120 -> "is a named type file";
      case 121 -> "remote I/O error";
      case 122 -> "disk quota exceeded";
      case 123 -> "no medium found";
      case 124 -> "wrong medium type";
      case 125 -> "operation canceled";
      case 126 -> "required key not available";
      case 127 -> "key has expired";
      case 128 -> "key has been revoked";
      case 129 -> "key was rejected by service";
      case 130 -> "owner died";
      case 131 -> "state not recoverable";
      case 132 -> "operation not possible due to RF-kill";
      default -> "unknown error";
    };
  }
}
