package dev.sluice.daemon.ipvs.table;

import dev.sluice.api.PagedList;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsOutcome.Result;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.director.manual.IpvsadmRecordConverter;
import dev.sluice.linux.Errno;
import dev.sluice.lvs.connection.KernelConnection;
import dev.sluice.plane.ipvs.IpvsNetlinkClient;
import dev.sluice.plane.ipvs.KernelChange;
import dev.sluice.plane.ipvs.KernelService;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the table of the kernel's IPVS in terms of ipvsadm's records, regardless of
 * which program created the entries. The daemon uses this class when IPVS is the data plane, and
 * the command line uses it to access the kernel directly.
 *
 * <p>An instance wraps a netlink socket in the network namespace of the thread that opens it, and
 * is meant for short use on that thread. A change that the kernel refuses is reported as an
 * outcome. Any other failure throws a {@link dev.sluice.linux.SyscallException}, with ENOENT if the
 * kernel has no IPVS, or EPERM without CAP_NET_ADMIN.
 */
public final class KernelIpvsRuleTable implements AutoCloseable {
  private final IpvsNetlinkClient kernel;
  private final long connectionTableSize;

  private KernelIpvsRuleTable(IpvsNetlinkClient kernel) {
    this.kernel = kernel;
    this.connectionTableSize = kernel.info().connectionTableSize();
  }

  /**
   * Connects to the kernel's IPVS. This makes the kernel load the module {@code ip_vs} if
   * necessary.
   */
  public static KernelIpvsRuleTable open() {
    IpvsNetlinkClient kernel = IpvsNetlinkClient.open();
    try {
      return new KernelIpvsRuleTable(kernel);
    } catch (RuntimeException e) {
      kernel.close();
      throw e;
    }
  }

  /** Returns whether the kernel has this service. */
  public boolean has(IpvsKey key) {
    return kernel.service(IpvsadmRecordConverter.key(key)).isPresent();
  }

  /** Returns the keys of all services. */
  public List<IpvsKey> keys() {
    return kernel.services().stream()
        .map(s -> IpvsadmRecordConverter.key(s.service().key()))
        .toList();
  }

  /**
   * Returns the kernel's services, timeouts and sync daemons.
   *
   * @param only the only service to list, or null for all services
   * @param isManual tests whether a service comes from somewhere other than the configuration
   */
  public IpvsTable table(@Nullable IpvsKey only, Predicate<IpvsKey> isManual) {
    List<KernelService.Listed> services =
        only == null
            ? kernel.services()
            : kernel.service(IpvsadmRecordConverter.key(only)).stream().toList();
    return new IpvsTable(
        connectionTableSize,
        IpvsadmRecordConverter.timeouts(kernel.timeouts()),
        services.stream().map(s -> toListing(s, isManual)).toList(),
        List.of(),
        kernel.daemons().stream().map(KernelIpvsRecordConverter::daemon).toList());
  }

  private IpvsTable.Service toListing(KernelService.Listed s, Predicate<IpvsKey> isManual) {
    return new IpvsTable.Service(
        KernelIpvsRecordConverter.service(s.service()),
        isManual.test(IpvsadmRecordConverter.key(s.service().key())),
        KernelIpvsRecordConverter.statistics(s.stats()),
        kernel.servers(s.service().key()).reversed().stream()
            .map(KernelIpvsRecordConverter::server)
            .toList());
  }

  /**
   * Returns the connections as a lazy list, which reads them from the kernel on demand. The list
   * remains usable after {@link #close}.
   */
  public IpvsTable connections() {
    return new IpvsTable(
        connectionTableSize,
        IpvsadmRecordConverter.timeouts(kernel.timeouts()),
        List.of(),
        new PagedList<KernelConnection, IpvsTable.Connection>(
            ConnectionIterator::new, c -> List.of(KernelIpvsRecordConverter.connection(c))));
  }

  /**
   * Iterates over the kernel's connection file, and closes the file at its end. If the reader stops
   * early, the file is closed when it is garbage collected.
   */
  private static final class ConnectionIterator implements Iterator<KernelConnection> {
    private final Stream<KernelConnection> file = IpvsNetlinkClient.connections();
    private final Iterator<KernelConnection> remaining = file.iterator();
    private boolean ended;

    @Override
    public boolean hasNext() {
      if (!ended && !remaining.hasNext()) {
        ended = true;
        file.close();
      }
      return !ended;
    }

    @Override
    public KernelConnection next() {
      return remaining.next();
    }
  }

  /** Applies changes in the given order, and returns a separate outcome for each. */
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    var outcomes = new ArrayList<IpvsOutcome>();
    var requests = new ArrayList<KernelChange>();
    var indexes = new IdentityHashMap<KernelChange, Integer>();
    for (IpvsChange change : changes) {
      try {
        KernelChange request = KernelIpvsRecordConverter.toKernelChange(change);
        requests.add(request);
        indexes.put(request, outcomes.size());
        outcomes.add(IpvsOutcome.DONE);
      } catch (IllegalArgumentException e) {
        outcomes.add(IpvsOutcome.invalid(String.valueOf(e.getMessage())));
      }
    }
    for (IpvsNetlinkClient.Refused refused : kernel.change(requests)) {
      int index = indexes.getOrDefault(refused.change(), 0);
      outcomes.set(index, outcome(changes.get(index).operation(), refused.errno()));
    }
    return outcomes;
  }

  private static IpvsOutcome outcome(Operation operation, int errno) {
    return switch (errno) {
      case Errno.EEXIST -> IpvsOutcome.of(Result.EXISTS);
      case Errno.ESRCH -> IpvsOutcome.of(Result.NO_SERVICE);
      case Errno.ENOENT ->
          IpvsOutcome.of(
              operation == Operation.ADD_SERVICE || operation == Operation.EDIT_SERVICE
                  ? Result.NO_SCHEDULER
                  : Result.NO_SERVER);
      case Errno.ERANGE -> IpvsOutcome.of(Result.OUT_OF_RANGE);
      case Errno.ENOMEM -> IpvsOutcome.of(Result.NO_ROOM);
      case Errno.ENODEV -> IpvsOutcome.of(Result.NO_DEVICE);
      case Errno.EINVAL -> IpvsOutcome.of(Result.INVALID);
      default -> IpvsOutcome.invalid("the kernel answers: " + Errno.text(errno));
    };
  }

  @Override
  public void close() {
    kernel.close();
  }
}
