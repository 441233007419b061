using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Gossip.SiloProgram;

internal static class OwnGrains
{
    /// <summary>Leaves out the grains of this program's other applications. Their attributes would bring the library into a control.</summary>
    public static void KeepGrainsBeside(this IServiceCollection services, Type application) => services.PostConfigure<GrainTypeOptions>(options =>
        options.Classes.RemoveWhere(type => type.Assembly == application.Assembly && type.Namespace != application.Namespace));
}
