/**
 * Makes the daemon work with ipvsadm and with the sync protocol of IPVS, whichever data plane
 * forwards.
 *
 * <p>{@link IpvsadmService} receives the requests of ipvsadm. A change is checked by {@code
 * IpvsadmRuleValidator}, applied to the table of manual rules, passed to the director and saved by
 * {@link IpvsadmRuleStore}. When the kernel's IPVS forwards, {@code IpvsadmChangeDispatcher} sends
 * some changes directly to the kernel. {@code IpvsListingBuilder} produces listings one page at a
 * time, with rates from {@code RateEstimatorTable}.
 *
 * <p>{@link SyncDaemonManager} runs the sync daemons that ipvsadm or {@code lvs_sync_daemon}
 * requests, either in this process or as the kernel's threads ({@code KernelSyncController}).
 * {@code SyncPeerFilter} decides whose connections are accepted. The state of the package belongs
 * to the core thread.
 */
@NullMarked
package dev.sluice.daemon.ipvs;

import org.jspecify.annotations.NullMarked;
