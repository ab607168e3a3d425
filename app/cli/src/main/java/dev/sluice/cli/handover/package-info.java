/**
 * The commands for a handover, which is a planned move of VIPs to other directors. {@link
 * SwitchoverCommand} moves one VRRP instance, {@link DirectorDrainCall} drains a whole director or
 * site, and {@link RestartDrainCall} drains a director for a package upgrade. The daemon performs
 * the move; these classes send the request and print the result.
 */
@NullMarked
package dev.sluice.cli.handover;

import org.jspecify.annotations.NullMarked;
