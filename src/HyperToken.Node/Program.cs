using HyperToken.Node;
using HyperToken.Node.Streams;

StandardStreams.RedirectConsole();
var exitCode = await HyperTokenCommandLine.RunAsync(args, Console.Out, Console.Error);
var isOutputComplete = StandardStreams.TryFlush();
return exitCode == ExitCode.Success && !isOutputComplete ? ExitCode.Failure : exitCode;
