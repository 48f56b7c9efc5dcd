#include "textflag.h"

// The kernel calls a handler with the signal in DI, its siginfo_t in SI and the context in DX, and restores
// all registers afterwards.

TEXT onSignal<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ	·handlerPipe(SB), DI
	MOVQ	$32, DX // the size of info
	MOVQ	$1, AX  // write
	SYSCALL
	RET

TEXT onFault<>(SB), NOSPLIT|NOFRAME, $0
	CMPL	8(SI), $0 // si_code
	JGT	own
	JMP	onSignal<>(SB)
own:
	MOVQ	·runtimeHandler(SB), AX
	JMP	AX

// func handlers() (onSignal, onFault uintptr)
TEXT ·handlers(SB), NOSPLIT, $0-16
	LEAQ	onSignal<>(SB), AX
	MOVQ	AX, onSignal+0(FP)
	LEAQ	onFault<>(SB), AX
	MOVQ	AX, onFault+8(FP)
	RET
