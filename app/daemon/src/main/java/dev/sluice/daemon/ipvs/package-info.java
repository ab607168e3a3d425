/** Services and sync daemons that ipvsadm manages. */
@NullMarked
package dev.sluice.daemon.ipvs;

import org.jspecify.annotations.NullMarked;
