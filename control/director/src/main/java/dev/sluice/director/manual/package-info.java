/** The rules that were entered with ipvsadm. */
@NullMarked
package dev.sluice.director.manual;

import org.jspecify.annotations.NullMarked;
