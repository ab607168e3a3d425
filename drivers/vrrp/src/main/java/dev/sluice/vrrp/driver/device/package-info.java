/**
 * The VRRP driver's view of network devices, and the sysctls that it changes on them.
 *
 * <p>{@link InterfaceTable} caches the kernel's links and addresses. {@link LinkStateTracker}
 * decides whether a link counts as up when delays or polling are configured. {@link VmacSysctls},
 * {@link PromoteSecondariesSysctl} and {@link LocalIgmpReportSysctl} change sysctls while instances
 * need them, and restore them afterwards. Everything runs on the VRRP thread, except the carrier
 * polling of {@link LinkbeatPoller} and the periodic reads of {@code rp_filter}.
 */
@NullMarked
package dev.sluice.vrrp.driver.device;

import org.jspecify.annotations.NullMarked;
