package dev.sluice.daemon.ipvs.table;

import dev.sluice.api.PagedList;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsOutcome.Result;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.director.manual.IpvsMapping;
import dev.sluice.linux.Errno;
import dev.sluice.plane.ipvs.KernelChange;
import dev.sluice.plane.ipvs.KernelConnection;
import dev.sluice.plane.ipvs.KernelIpvs;
import dev.sluice.plane.ipvs.KernelService;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table of the kernel's IPVS in ipvsadm's records, whoever made its entries; that of the
 * opening thread's network namespace. Failures other than a refused change are {@link
 * dev.sluice.linux.SyscallException}s: ENOENT where the kernel has no IPVS, EPERM without
 * CAP_NET_ADMIN.
 */
public final class KernelRules implements AutoCloseable {
  private final KernelIpvs kernel;
  private final long size;

  private KernelRules(KernelIpvs kernel) {
    this.kernel = kernel;
    this.size = kernel.info().connectionTableSize();
  }

  /** Opens it; the kernel loads {@code ip_vs} for it. */
  public static KernelRules open() {
    KernelIpvs kernel = KernelIpvs.open();
    try {
      return new KernelRules(kernel);
    } catch (RuntimeException e) {
      kernel.close();
      throw e;
    }
  }

  /** Whether it has this service. */
  public boolean has(IpvsKey key) {
    return kernel.service(IpvsMapping.key(key)).isPresent();
  }

  /** The keys of all services. */
  public List<IpvsKey> keys() {
    return kernel.services().stream().map(s -> IpvsMapping.key(s.service().key())).toList();
  }

  /**
   * Services, timeouts and sync daemons.
   *
   * @param only null: all services
   * @param byHand whether a service is not a configuration's
   */
  public IpvsTable table(@Nullable IpvsKey only, Predicate<IpvsKey> byHand) {
    List<KernelService.Listed> services =
        only == null ? kernel.services() : kernel.service(IpvsMapping.key(only)).stream().toList();
    return new IpvsTable(
        size,
        IpvsMapping.timeouts(kernel.timeouts()),
        services.stream().map(s -> listed(s, byHand)).toList(),
        List.of(),
        kernel.daemons().stream().map(KernelMapping::daemon).toList());
  }

  private IpvsTable.Service listed(KernelService.Listed s, Predicate<IpvsKey> byHand) {
    return new IpvsTable.Service(
        KernelMapping.service(s.service()),
        byHand.test(IpvsMapping.key(s.service().key())),
        KernelMapping.statistics(s.stats()),
        kernel.servers(s.service().key()).reversed().stream().map(KernelMapping::server).toList());
  }

  /** The connections, read from the kernel while the list is; it outlives {@link #close}. */
  public IpvsTable connections() {
    return new IpvsTable(
        size,
        IpvsMapping.timeouts(kernel.timeouts()),
        List.of(),
        new PagedList<KernelConnection, IpvsTable.Connection>(
            Walk::new, c -> List.of(KernelMapping.connection(c))));
  }

  /** Closes the file at its end; that of a reader who gives up is closed as garbage. */
  private static final class Walk implements Iterator<KernelConnection> {
    private final Stream<KernelConnection> file = KernelIpvs.connections();
    private final Iterator<KernelConnection> rest = file.iterator();
    private boolean ended;

    @Override
    public boolean hasNext() {
      if (!ended && !rest.hasNext()) {
        ended = true;
        file.close();
      }
      return !ended;
    }

    @Override
    public KernelConnection next() {
      return rest.next();
    }
  }

  /** Makes changes in this order; each has an outcome of its own. */
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    var outcomes = new ArrayList<IpvsOutcome>();
    var requests = new ArrayList<KernelChange>();
    var places = new IdentityHashMap<KernelChange, Integer>();
    for (IpvsChange change : changes) {
      try {
        KernelChange request = KernelMapping.request(change);
        requests.add(request);
        places.put(request, outcomes.size());
        outcomes.add(IpvsOutcome.DONE);
      } catch (IllegalArgumentException e) {
        outcomes.add(IpvsOutcome.invalid(String.valueOf(e.getMessage())));
      }
    }
    for (KernelIpvs.Refused refused : kernel.change(requests)) {
      int place = places.getOrDefault(refused.change(), 0);
      outcomes.set(place, outcome(changes.get(place).operation(), refused.errno()));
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
