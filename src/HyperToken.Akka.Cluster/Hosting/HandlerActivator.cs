using System.Reflection;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.Clustering.Hosting;

/// <summary>Creates a handler class for each message, in a scope of its own.</summary>
internal sealed class HandlerActivator<THandler, T>(IServiceProvider services)
    where THandler : class, ITopicHandler<T>
{
    private readonly Lazy<ObjectFactory<THandler>> _create = new(() => ActivatorUtilities.CreateFactory<THandler>([]));

    public Task HandleAsync(Confirmable<T> message, CancellationToken cancellationToken) =>
        UseAsync(static (handler, call) => handler.HandleAsync(call.message, call.cancellationToken), (message, cancellationToken));

    /// <summary>
    /// Logs an error if the class lacks a service. A constructor may have side effects, so it is only tried if one seems to be missing: a
    /// factory or another constructor may do without it.
    /// </summary>
    public async Task CheckAsync(string topic, ILoggingAdapter log)
    {
        try
        {
            var constructors = typeof(THandler).GetConstructors();
            if (constructors.Length == 0 || constructors.SelectMany(each => each.GetParameters()).Any(IsMissing))
                await UseAsync(static (_, _) => Task.CompletedTask, state: 0).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            log.Error(
                failure, "{Handler} cannot be created, so its messages of '{Topic}' will fail: {Cause}",
                typeof(THandler), topic, failure.Message);
        }
    }

    private bool IsMissing(ParameterInfo parameter) =>
        !parameter.HasDefaultValue && (parameter.GetCustomAttribute<FromKeyedServicesAttribute>() is { } keyed
            ? services.GetService<IServiceProviderIsKeyedService>()?.IsKeyedService(parameter.ParameterType, keyed.Key)
            : services.GetService<IServiceProviderIsService>()?.IsService(parameter.ParameterType)) == false;

    private async Task UseAsync<TState>(Func<THandler, TState, Task> use, TState state)
    {
        var scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            // The container disposes only the instances that it created.
            var registered = scope.ServiceProvider.GetService<THandler>();
            var own = registered is null ? _create.Value(scope.ServiceProvider, arguments: null) : null;
            try
            {
                await use(registered ?? own!, state).ConfigureAwait(false);
            }
            finally
            {
                if (own is IAsyncDisposable disposable)
                    await disposable.DisposeAsync().ConfigureAwait(false);
                else
                    (own as IDisposable)?.Dispose();
            }
        }
    }
}
