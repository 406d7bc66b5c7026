using HyperToken.Node;
using HyperToken.Node.Streams;

StandardStreams.RedirectConsole();
var exitCode = await HyperTokenCommandLine.RunAsync(args, Console.Out, Console.Error);
var isComplete = StandardStreams.TryFlush();
return exitCode == ExitCode.Success && !isComplete ? ExitCode.Failure : exitCode;
